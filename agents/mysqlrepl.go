package agents

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
)

// promotable tells whether the cluster runs this as a promotable clone.
func promotable(c *request) bool {
	return c.Params["CRM_meta_promoted_max"] != "" || c.Params["CRM_meta_master_max"] != ""
}

// replicates tells whether the server has a role: it was promoted or demoted here, or
// is to be.
func replicates(c *request) bool {
	_, on, _ := readState(stateFileIn(c, "mysql"))
	return on || promotable(c)
}

// sql has a server execute statements and returns what it prints: a line "name: value"
// for each column. host "" is the server here. Statements may hold passwords: they are
// on no command line and in no message.
func (c *request) sql(ctx context.Context, host, statements string) (string, error) {
	v := invocation{args: []string{c.str("client_binary"), "--user=" + c.str("replication_user"), "--connect-timeout=5", "--batch"}, env: os.Environ(), input: statements, shown: "database client"}
	if host == "" {
		v.args = append(v.args, "--socket="+c.str("socket"))
	} else {
		v.args = append(v.args, "--host="+host, "--port="+c.str("replication_port"), "--protocol=tcp")
	}
	if c.yes("replication_require_ssl") {
		v.args = append(v.args, "--ssl")
	}
	if pw := c.str("replication_passwd"); pw != "" {
		v.env = append(v.env, "MYSQL_PWD="+pw)
	}
	return c.invoke(ctx, v)
}

func sqlText(s string) string {
	return "'" + strings.NewReplacer("\\", "\\\\", "'", "\\'").Replace(s) + "'"
}

// mysqlLook asks the server here for its state.
func mysqlLook(ctx context.Context, c *request) (mysqlState, error) {
	out, err := c.sql(ctx, "", askState)
	if err != nil && strings.Contains(err.Error(), "gtid_current_pos") {
		return mysqlState{}, notInstalled("replication is managed for MariaDB only, and this server is another")
	}
	if err != nil {
		return mysqlState{}, err
	}
	return parseMySQL(out)
}

// judge tells what a state means for the cluster: it is the outcome of a monitor. The
// promotion score and the attribute for readers follow it.
func (c *request) judge(ctx context.Context, s mysqlState) error {
	score, readable, err := s.verdict(c.num("max_slave_lag"))
	if errors.Is(err, errLags) {
		if err = nil; c.yes("evict_outdated_slaves") {
			err = notInstalled("this replica is %d s behind the primary, more than max_slave_lag=%s", s.lag, c.str("max_slave_lag"))
		}
	}
	c.promotionScore(score)
	c.readers(ctx, readable)
	return err
}

func (c *request) readers(ctx context.Context, readable bool) {
	value := "0"
	if readable {
		value = "1"
	}
	if err := updateAttribute(ctx, c.str("reader_attribute"), value, ""); err != nil {
		c.info("%v", err)
	}
}

// leavesReplication is for a server that has stopped.
func (c *request) leavesReplication(ctx context.Context) {
	if !replicates(c) {
		return
	}
	if err := dropState(stateFileIn(c, "mysql")); err != nil {
		c.info("%v", err)
	}
	c.promotionScore("")
	c.readers(ctx, false)
}

// mysqlReplicate makes a server that has just started a replica, of the primary if
// there is one.
func mysqlReplicate(ctx context.Context, c *request) error {
	if err := writeState(stateFileIn(c, "mysql"), roleUnpromoted); err != nil {
		return err
	}
	if _, err := c.sql(ctx, "", "SET GLOBAL read_only=ON;"); err != nil {
		return err
	}
	s, err := mysqlLook(ctx, c)
	switch {
	case err != nil:
		return err
	case !s.logs:
		return notInstalled("log_bin is off in %s: no other node could follow this server", c.str("config"))
	}
	if primary := c.notified("promoted", "master"); primary != "" {
		return c.follow(ctx, primary)
	}
	if s.primary != "" { // it may have what is missing here
		if _, err := c.sql(ctx, "", "START SLAVE;"); err != nil {
			return err
		}
	}
	return c.judge(ctx, s)
}

// notified returns the other node that the cluster names in the variables of a
// notification, under any of the names that a role has had.
func (c *request) notified(words ...string) string {
	for _, w := range words {
		for _, node := range strings.Fields(c.Params["CRM_meta_notify_"+w+"_uname"]) {
			if !c.isSelf(node) {
				return node
			}
		}
	}
	return ""
}

func (c *request) isSelf(node string) bool {
	if self := c.Params["CRM_meta_on_node"]; self != "" {
		return strings.EqualFold(self, node)
	}
	host, err := os.Hostname()
	return err == nil && strings.EqualFold(host, node)
}

// address is how replicas reach a node: by its attribute INSTANCE_mysql_master_IP, or
// else its name.
func (c *request) address(ctx context.Context, node string) string {
	name := cib.BaseID(c.Instance)
	out, err := c.command(ctx, "crm_attribute", "--node", node, "--name", name+"_mysql_master_IP", "--query", "--quiet")
	if addr := strings.TrimSpace(out); err == nil && addr != "" && addr != "(null)" {
		return addr
	}
	return node
}

// followBound is how long a replica is watched for an error that does not pass.
const followBound = 10 * time.Second

// follow has the server here replicate another one, from the last transaction that it
// has, whoever made that.
func (c *request) follow(ctx context.Context, node string) error {
	change := "CHANGE MASTER TO MASTER_HOST=" + sqlText(c.address(ctx, node)) + ", MASTER_PORT=" + c.str("replication_port") + ", MASTER_USER=" + sqlText(c.str("replication_user")) +
		", MASTER_PASSWORD=" + sqlText(c.str("replication_passwd")) + ", MASTER_CONNECT_RETRY=5, MASTER_USE_GTID=slave_pos"
	if c.yes("replication_require_ssl") {
		change += ", MASTER_SSL=1"
		for _, n := range []string{"ca", "cert", "key"} {
			if v := c.str("replication_master_ssl_" + n); v != "" {
				change += ", MASTER_SSL_" + strings.ToUpper(n) + "=" + sqlText(v)
			}
		}
	}
	var s mysqlState
	_, err := c.sql(ctx, "", "STOP SLAVE; SET GLOBAL read_only=ON;")
	if err == nil {
		s, err = mysqlLook(ctx, c)
	}
	if err == nil {
		_, err = c.sql(ctx, "", "SET GLOBAL gtid_slave_pos="+sqlText(s.position)+"; "+change+"; START SLAVE;")
	}
	if err != nil {
		return fmt.Errorf("following %s: %w", node, err)
	}
	until(ctx, followBound, 50*time.Millisecond, func() bool {
		s, err = mysqlLook(ctx, c)
		return err != nil || s.io == "Yes" || s.broken() != ""
	})
	if err == nil {
		err = c.judge(ctx, s)
	}
	if err != nil {
		return fmt.Errorf("following %s: %w", node, err)
	}
	return nil
}

// mysqlPromote makes a replica the primary, once it has applied all that it was sent,
// unless a node that runs has newer data.
func mysqlPromote(ctx context.Context, c *request) error {
	s, err := mysqlLook(ctx, c)
	if err != nil || !s.readOnly {
		if err == nil {
			err = errors.Join(writeState(stateFileIn(c, "mysql"), rolePromoted), c.promoted(ctx))
		}
		return err
	}
	if s.primary != "" {
		if s.broken() != "" {
			return s.refusal()
		}
		end := time.Now().Add(c.opTimeout(120*time.Second) - 10*time.Second)
		if node := c.notified("demote"); node != "" && !slices.Contains(strings.Fields(c.Params["CRM_meta_notify_stop_uname"]), node) {
			if err := c.catchUp(ctx, node, time.Until(end)*2/3); err != nil {
				c.info("%v", err) // the comparison with the other nodes refuses the promotion
			}
			if s, err = mysqlLook(ctx, c); err != nil {
				return err
			}
		}
		if s, err = c.applyReceived(ctx, s.received, end); err != nil {
			return err
		}
	}
	if node, pos := c.newer(ctx, &s); node != "" {
		c.promotionScore("")
		return fmt.Errorf("this server is not promoted: %s has newer data (%s, here %s)", node, pos, s.committed())
	}
	if _, err := c.sql(ctx, "", "STOP SLAVE; RESET SLAVE ALL; SET GLOBAL read_only=OFF;"); err != nil {
		return err
	}
	return errors.Join(writeState(stateFileIn(c, "mysql"), rolePromoted), c.promoted(ctx))
}

func (c *request) promoted(ctx context.Context) error {
	c.promotionScore(scorePrimary)
	c.readers(ctx, true)
	return nil
}

// newer returns a node of the clone that has transactions which are missing here. Who
// does not answer is not waited for.
func (c *request) newer(ctx context.Context, here *mysqlState) (node, pos string) {
	asked := map[string]bool{}
	for _, w := range []string{"unpromoted", "slave", "active", "start"} {
		for _, n := range strings.Fields(c.Params["CRM_meta_notify_"+w+"_uname"]) {
			if c.isSelf(n) || asked[n] {
				continue
			}
			asked[n] = true
			theirs, err := c.stateWithin(ctx, c.address(ctx, n))
			if err != nil {
				c.info("%s is not asked for its data: %v", n, err)
				continue
			}
			if here.olderThan(&theirs) {
				return n, theirs.committed()
			}
		}
	}
	return "", ""
}

func mysqlDemote(ctx context.Context, c *request) error {
	if err := mysqlAnswers(ctx, c); err != nil {
		return err
	}
	if _, err := c.sql(ctx, "", "SET GLOBAL read_only=ON;"); err != nil {
		return err
	}
	s, err := mysqlLook(ctx, c)
	if err == nil {
		err = writeState(stateFileIn(c, "mysql"), roleUnpromoted)
	}
	if err != nil {
		return err
	}
	// A read-only server is demoted. To fail for its replication would hide why a promotion was refused.
	if err := c.judge(ctx, s); !s.readOnly {
		return err
	}
	return nil
}

// mysqlNotify fetches the rest from a node that has been demoted, and follows one that has been promoted.
func mysqlNotify(ctx context.Context, c *request) error {
	operation := c.Params["CRM_meta_notify_operation"]
	if operation != "demote" && operation != "promote" {
		return nil
	}
	node, end := c.notified(operation), time.Now().Add(c.opTimeout(90*time.Second)-2*time.Second)
	switch {
	case !c.responsive(ctx), node == "", c.Params["CRM_meta_notify_type"] != "post":
		return nil
	case operation == "demote":
		return c.catchUp(ctx, node, time.Until(end))
	}
	return c.followBy(ctx, node, time.Now().Add(min(time.Until(end), 2*followBound)))
}

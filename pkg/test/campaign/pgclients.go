package campaign

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lib/pq"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/workload"
)

const pgInterval = 50 * time.Millisecond

// pgClients are an application that inserts rows through the primary's address,
// and an observer on each node that asks the local server for its role.
type pgClients struct {
	admin   *sql.DB
	cancel  context.CancelFunc
	workers sync.WaitGroup

	mu        sync.Mutex
	acked     []commit
	primaries []workload.Run
	// byHand is a node on which a test has made a primary since some time. That is not the cluster's doing.
	byHand      string
	byHandSince time.Time
}

type commit struct {
	id int64
	at time.Time
}

func startPGClients(k *cluster) *pgClients {
	remote := func(ctx context.Context) (net.Conn, error) {
		return k.outside.DialTCP(ctx, netip.AddrPortFrom(primaryIP, 5432))
	}
	ctx, cancel := context.WithCancel(context.Background())
	c := &pgClients{cancel: cancel, admin: sql.OpenDB(pgConnector{remote, 10 * time.Second})}
	c.admin.SetMaxIdleConns(0) // an idle connection may lead to a former primary
	c.workers.Go(func() { c.insert(ctx, sql.OpenDB(pgConnector{remote, time.Second})) })
	for _, n := range k.Nodes {
		c.workers.Go(func() { c.observe(ctx, n) })
	}
	return c
}

func (c *pgClients) stop() {
	c.cancel()
	c.workers.Wait()
	c.admin.Close()
}

func (c *pgClients) insert(ctx context.Context, db *sql.DB) {
	defer db.Close()
	var id int64
	every(ctx, pgInterval, func() {
		id++
		if _, err := db.Exec(fmt.Sprintf("insert into ledger values (%d)", id)); err != nil {
			return
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		c.acked = append(c.acked, commit{id, time.Now()})
	})
}

// observe records when the node's server is a primary. It uses the Unix socket,
// which a partition does not affect.
func (c *pgClients) observe(ctx context.Context, n *lab.Node) {
	db := sql.OpenDB(pgConnector{func(ctx context.Context) (net.Conn, error) {
		root, err := n.Root()
		if err != nil {
			return nil, err
		}
		return new(net.Dialer).DialContext(ctx, "unix", root+"/tmp/.s.PGSQL.5432")
	}, 5 * time.Second})
	defer db.Close()
	// A primary stays one until it exits, so its start time identifies the run.
	runOf := map[string]int{}
	every(ctx, pgInterval, func() {
		asked, started := time.Now(), ""
		if db.QueryRow("select pg_postmaster_start_time()::text where not pg_is_in_recovery()").Scan(&started) != nil {
			return
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		if _, known := runOf[started]; !known {
			runOf[started] = len(c.primaries)
			c.primaries = append(c.primaries, workload.Run{Node: n.Name(), First: time.Now(), Phase: workload.Running})
		}
		c.primaries[runOf[started]].Last = asked
	})
}

func (c *pgClients) primaryRuns() []workload.Run {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.primaries), func(r workload.Run) bool { return r.Node == c.byHand && r.First.After(c.byHandSince) })
}

func (c *pgClients) acknowledged() []commit {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.acked // only appended to
}

func (c *pgClients) committedAfter(t time.Time) bool {
	acked := c.acknowledged()
	return len(acked) > 0 && acked[len(acked)-1].at.After(t)
}

// commits returns the number of commits in a period and the longest time without one.
func (c *pgClients) commits(from, to time.Time) (n int, gap time.Duration) {
	for _, a := range c.acknowledged() {
		if a.at.After(from) && !a.at.After(to) {
			n, gap, from = n+1, max(gap, a.at.Sub(from)), a.at
		}
	}
	return n, max(gap, to.Sub(from))
}

// lostRows counts the acknowledged rows that the primary does not have.
func (c *pgClients) lostRows() (n int, err error) {
	var ids pq.Int64Array
	for _, a := range c.acknowledged() {
		ids = append(ids, a.id)
	}
	err = c.admin.QueryRow("select count(*) from (select unnest($1::int[]) except select id from ledger) lost", ids).Scan(&n)
	return n, err
}

func (c *pgClients) standbys() (n int, err error) {
	err = c.admin.QueryRow("select count(distinct application_name) from pg_stat_replication where state = 'streaming' and sync_state = 'quorum'").Scan(&n)
	return n, err
}

// pgConnector connects through the lab and drops a connection whose answer is late.
// A context's timeout would cancel the query instead, and PostgreSQL reports a
// commit as successful when its wait for the standby is cancelled.
type pgConnector struct {
	dial    func(context.Context) (net.Conn, error)
	timeout time.Duration
}

func (p pgConnector) Driver() driver.Driver { return pq.Driver{} }

func (p pgConnector) Connect(context.Context) (driver.Conn, error) {
	return pq.DialOpen(p, "user=postgres dbname=postgres sslmode=disable")
}

func (p pgConnector) Dial(_, _ string) (net.Conn, error) { return p.DialTimeout("", "", p.timeout) }

func (p pgConnector) DialTimeout(_, _ string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	conn, err := p.dial(ctx)
	if err != nil {
		return nil, err
	}
	return deadlineConn{conn, p.timeout}, nil
}

// deadlineConn gives each request a deadline for its answer.
type deadlineConn struct {
	net.Conn
	timeout time.Duration
}

func (c deadlineConn) Write(b []byte) (int, error) {
	if err := c.SetDeadline(time.Now().Add(c.timeout)); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}

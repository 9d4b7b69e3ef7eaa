package probe

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"regexp"
	"sync"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/lib/pq"
)

// askMySQL logs in and wants a row for the request.
func askMySQL(ctx context.Context, r *run) error {
	cfg := mysql.NewConfig()
	cfg.User, cfg.Passwd, cfg.DBName = r.Login, r.Password, r.Database
	cfg.Net, cfg.Addr, cfg.Logger = "tcp", r.Addr.String(), &mysql.NopLogger{}
	cfg.AllowNativePasswords, cfg.DialFunc = true, sqlDialer{}.DialContext
	k, err := mysql.NewConnector(cfg)
	if err != nil {
		return err
	}
	return row(ctx, k, r.Request)
}

// askPostgreSQL logs in and wants a row for the request.
func askPostgreSQL(ctx context.Context, r *run) error {
	cfg := pq.Config{Host: r.Addr.Addr().String(), Port: r.Addr.Port(), User: r.Login, Password: r.Password, Database: r.Database, SSLMode: pq.SSLModePrefer}
	k, err := pq.NewConnectorConfig(cfg)
	if err != nil {
		return err
	}
	k.Dialer(sqlDialer{})
	return row(ctx, k, r.Request)
}

// sqlDialer gives the database drivers connections on which no more than maxTalk is read.
type sqlDialer struct{}

func (sqlDialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	c, err := dialer.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	out := &conn{Conn: c, stop: func() bool { return false }} // the drivers watch the context
	out.allow(maxTalk)
	return out, nil
}

func (d sqlDialer) Dial(network, address string) (net.Conn, error) {
	return d.DialContext(context.Background(), network, address)
}

func (d sqlDialer) DialTimeout(network, address string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return d.DialContext(ctx, network, address)
}

// row wants a row for a query, whatever is in it.
func row(ctx context.Context, k driver.Connector, query string) error {
	db := sql.OpenDB(k)
	defer db.Close()
	rows, err := db.QueryContext(ctx, query)
	if err != nil {
		return err
	}
	defer rows.Close()
	if rows.Next() {
		return nil
	}
	if err := rows.Err(); err != nil {
		return err
	}
	return fmt.Errorf("%w: no row for %q", ErrAnswer, query)
}

// askOracle asks the listener whether it is there, as tnsping does. It does not log
// in: there is no free program to see that done right.
func askOracle(ctx context.Context, r *run) error {
	c, err := r.dial(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := tnsPing(c); err != nil {
		return fmt.Errorf("listener: %w", err)
	}
	return nil
}

// tnsWell is in the answer of a listener that has nothing to complain about.
var tnsWell = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\(ERR=0\)`) })

// tnsPing sends a packet CONNECT with the command ping; a listener that works refuses
// it with error 0.
func tnsPing(c net.Conn) error {
	const head, refuse = 58, 4
	data := "(CONNECT_DATA=(COMMAND=ping))"
	b := make([]byte, head, head+len(data))
	binary.BigEndian.PutUint16(b[0:], uint16(head+len(data)))
	b[4] = 1                                  // CONNECT
	binary.BigEndian.PutUint16(b[8:], 0x0136) // version and the lowest that will do
	binary.BigEndian.PutUint16(b[10:], 0x012c)
	binary.BigEndian.PutUint16(b[14:], 0x0800) // sizes of session and transport unit
	binary.BigEndian.PutUint16(b[16:], 0x7fff)
	binary.BigEndian.PutUint16(b[18:], 0x7f08)
	binary.BigEndian.PutUint16(b[22:], 1)
	binary.BigEndian.PutUint16(b[24:], uint16(len(data)))
	binary.BigEndian.PutUint16(b[26:], head)
	if _, err := c.Write(append(b, data...)); err != nil {
		return err
	}
	answer := make([]byte, 8)
	if _, err := io.ReadFull(c, answer); err != nil {
		return err
	}
	n := int(binary.BigEndian.Uint16(answer))
	if n < len(answer) || answer[4] != refuse {
		return fmt.Errorf("%w: %s", ErrAnswer, shorten(answer))
	}
	text := make([]byte, n-len(answer))
	_ = c.SetReadDeadline(time.Now().Add(time.Second))
	if _, err := io.ReadFull(c, text); err != nil {
		return err
	}
	if !tnsWell().Match(text) {
		return fmt.Errorf("%w: %s", ErrAnswer, shorten(text))
	}
	return nil
}

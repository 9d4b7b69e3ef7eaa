package readiness

import (
	"fmt"
	"net"
	"testing"
)

func TestNativeDatabase(t *testing.T) {
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	const free = 5439 // below the ports that the kernel hands out
	files := map[string]string{}
	for _, program := range []string{"postgres", "initdb", "pg_basebackup", "pg_controldata", "pg_ctl", "pg_rewind"} {
		files["bin/"+program] = "#!/bin/sh\necho 'postgres (PostgreSQL) 15.1'"
	}
	database := func(version, port int, active string) scene {
		return scene{files: files, active: active, resources: primitive("db", "ocf:quorate:postgres",
			fmt.Sprint("version=", version), fmt.Sprint("port=", port), "bindir=DIR/bin", "data=DIR/data", "user=nobody")}
	}
	taken := busy.Addr().(*net.TCPAddr).Port
	faults{
		"ready":           {database(15, free, ""), "", ""},
		"another version": {database(16, free, ""), "db:not-valid", "no PostgreSQL server of version 16"},
		"port taken":      {database(15, taken, ""), "db:port-taken", fmt.Sprint(taken)},
		"its own port":    {database(15, taken, "db"), "", ""},
	}.run(t)
}

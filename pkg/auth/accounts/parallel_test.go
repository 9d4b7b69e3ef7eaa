package accounts

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
)

func TestParallelChangesAllCount(t *testing.T) {
	dir := t.TempDir()
	const leavers = 20
	var text []byte
	for i := range leavers {
		text = fmt.Appendf(text, "leaver%d:1:a:b\n", i)
	}
	if err := os.WriteFile(filepath.Join(dir, File), append(text, "unfinished:1:a:b"...), 0o600); err != nil {
		t.Fatal(err)
	}
	changes := map[string]string{"new1": "password", "new2": "password"}
	for i := range leavers {
		changes[fmt.Sprint("leaver", i)] = ""
	}
	var wg sync.WaitGroup
	for user, password := range changes {
		wg.Go(func() {
			if err := Set(dir, user, password); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	for user, password := range changes {
		if exists := Stamp(dir, user) != ""; exists != (password != "") {
			t.Errorf("%s exists: %v", user, exists)
		}
	}
}

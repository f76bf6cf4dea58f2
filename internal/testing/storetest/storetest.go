// Package storetest starts databases for tests of the hub.
package storetest

import (
	"database/sql"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Postgres is the pattern for the directories with the programs of PostgreSQL.
const Postgres = "/usr/lib/postgresql/*/bin"

// Databases returns an SQLite database, and one on a PostgreSQL server of the test's own.
func Databases(t testing.TB) map[string]string {
	t.Helper()
	all := map[string]string{"SQLite": filepath.Join(t.TempDir(), "hub.db")}
	programs, _ := filepath.Glob(Postgres)
	if len(programs) == 0 {
		t.Log("PostgreSQL is not tested: install Debian's package postgresql")
		return all
	}
	dir, err := os.MkdirTemp("", "hub") // other users cannot access t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	run := func(program string, args ...string) {
		args = append([]string{filepath.Join(programs[len(programs)-1], program), "-D", filepath.Join(dir, "data")}, args...)
		if os.Getuid() == 0 { // PostgreSQL refuses to run as root
			args = append([]string{"runuser", "-u", "nobody", "--"}, args...)
		}
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", program, err, out)
		}
	}
	if err := os.Chmod(dir, 0o777); err != nil {
		t.Fatal(err)
	}
	run("initdb", "-U", "hub", "--auth=trust", "--no-sync", "--encoding=UTF8", "--locale=C")
	run("pg_ctl", "start", "-w", "-l", filepath.Join(dir, "log"), "-o", "-k "+dir+" -c listen_addresses= -c fsync=off")
	t.Cleanup(func() { run("pg_ctl", "stop", "-m", "immediate") })
	all["PostgreSQL"] = "postgres:///postgres?user=hub&host=" + url.QueryEscape(dir)
	return all
}

// Connect connects to one of Databases without the store, whose drivers it uses.
func Connect(t testing.TB, database string) *sql.DB {
	t.Helper()

	driver := "sqlite"
	if strings.HasPrefix(database, "postgres:") {
		driver = "pgx"
	}

	db, err := sql.Open(driver, database)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })

	return db
}

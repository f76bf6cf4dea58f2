package store

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/storetest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// TestFormats takes one database from the unnumbered format through damage to a future format.
func TestFormats(t *testing.T) {
	for name, database := range storetest.Databases(t) {
		t.Run(name, func(t *testing.T) { formats(t, database) })
	}
}

func formats(t *testing.T, database string) {
	ctx := t.Context()
	raw := storetest.Connect(t, database)
	run := func(text string) {
		t.Helper()
		_, err := raw.ExecContext(ctx, text)
		must(t, err)
	}
	refused := func(want error) {
		t.Helper()
		if _, err := Open(ctx, database); !errors.Is(err, want) {
			t.Fatalf("got %v, want %v", err, want)
		}
	}

	text, err := os.ReadFile("testdata/unnumbered.sql")
	must(t, err)
	unnumbered := string(text)
	if strings.HasPrefix(database, "postgres:") {
		unnumbered = forPostgres.Replace(unnumbered)
	}
	run(unnumbered)
	run("INSERT INTO accounts VALUES ('alice', '', NULL, 'admin')")
	run("INSERT INTO reports VALUES (7, 'alice', 'private', 'prod', 'pve1', 'a title', 'info', 1)")

	// A damaged database gets neither its missing table nor a number.
	run("ALTER TABLE audit RENAME TO lost")
	refused(ErrDamaged)
	if _, err := readFormat(ctx, raw); err == nil {
		t.Error("the damaged database was changed")
	}
	run("ALTER TABLE lost RENAME TO audit")

	// Several hubs migrate at once.
	var starts sync.WaitGroup
	for range 4 {
		starts.Go(func() {
			if s, err := Open(ctx, database); err != nil {
				t.Error(err)
			} else {
				_ = s.Close()
			}
		})
	}
	starts.Wait()

	s, err := Open(ctx, database)
	must(t, err)
	defer s.Close()
	whole := func(format int) {
		t.Helper()
		if r, err := s.Report(ctx, "alice", 7); err != nil || r.Title != "a title" {
			t.Errorf("the report is %+v, %v", r, err)
		}
		if got, err := readFormat(ctx, raw); got != format {
			t.Errorf("format %d, %v; want %d", got, err, format)
		}
	}
	whole(len(migrations))

	// A hub without format numbers still starts beside this one.
	run(unnumbered)

	run("ALTER TABLE reports RENAME COLUMN title TO heading")
	refused(ErrDamaged)
	if err := s.Check(ctx); !errors.Is(err, ErrDamaged) {
		t.Errorf("running hub with a renamed column: %v", err)
	}
	run("ALTER TABLE reports RENAME COLUMN heading TO title")

	// A migration that fails halfway leaves nothing, so the next attempt succeeds.
	future := append(slices.Clone(migrations), "ALTER TABLE reports ADD COLUMN stars INTEGER")
	if s.migrate(ctx, append(slices.Clone(future), "DROP TABLE absent")) == nil {
		t.Error("an invalid migration succeeded")
	}
	whole(len(migrations))
	must(t, s.migrate(ctx, future))

	refused(ErrNewer)
	if err := s.Expire(ctx, time.Now(), time.Now()); !errors.Is(err, ErrNewer) {
		t.Errorf("running hub with a newer database: %v", err)
	}
	whole(len(future))
}

// TestWALBesideAWriter switches the journal while another program has begun to write.
func TestWALBesideAWriter(t *testing.T) {
	ctx, file := t.Context(), filepath.Join(t.TempDir(), "hub.db")
	s, err := Open(ctx, file)
	must(t, err)
	defer s.Close()
	_, err = s.db.ExecContext(ctx, "PRAGMA journal_mode = DELETE")
	must(t, err)

	writer, err := storetest.Connect(t, file).BeginTx(ctx, nil)
	must(t, err)
	_, err = writer.ExecContext(ctx, "INSERT INTO accounts VALUES ('alice', '', NULL, 'admin')")
	must(t, err)
	time.AfterFunc(200*time.Millisecond, func() { _ = writer.Rollback() })

	must(t, s.useWAL(ctx))

	var mode string
	must(t, s.db.QueryRowContext(ctx, "PRAGMA journal_mode").Scan(&mode))
	if mode != "wal" {
		t.Errorf("the journal mode is %s", mode)
	}
}

// TestDamagedFile damages every page of an SQLite file in turn. Open must name the file, and leave every byte.
func TestDamagedFile(t *testing.T) {
	const pageSize = 4096

	file := filepath.Join(t.TempDir(), "hub.db")
	s, err := Open(t.Context(), file)
	must(t, err)
	must(t, s.AddAccount(t.Context(), "alice", Admin, "correct horse"))
	must(t, s.Close())
	good, err := os.ReadFile(file)
	must(t, err)

	damaged := [][]byte{good[:len(good)/2], good[:5000], []byte(strings.Repeat("a log\n", 1000))}
	for at := 0; at < len(good); at += pageSize {
		damaged = append(damaged, slices.Concat(good[:at], bytes.Repeat([]byte{0xa5}, pageSize), good[at+pageSize:]))
	}

	for i, data := range damaged {
		must(t, os.WriteFile(file, data, 0o600))
		if _, err := Open(t.Context(), file); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), file) {
			t.Errorf("damage %d: %v", i, err)
		}
		if after, _ := os.ReadFile(file); !bytes.Equal(after, data) {
			t.Errorf("damage %d: the file was changed", i)
		}
	}

	must(t, os.WriteFile(file, nil, 0o600))
	must(t, os.WriteFile(file+"-wal", good, 0o600))
	if _, err := Open(t.Context(), file); !errors.Is(err, ErrDamaged) {
		t.Errorf("empty file with a log: %v", err)
	}
}

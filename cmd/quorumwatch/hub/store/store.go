// Package store keeps the hub's reports, accounts and audit log in a database: SQLite in one file, or PostgreSQL for several hubs. Both get the same queries.
//
// Everything that several hubs must agree on, such as sessions and rate limits, is in the database, so a hub has no state of its own. A write is on disk
// before the method that makes it returns.
package store

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib" // the driver pgx
	_ "modernc.org/sqlite"             // the driver sqlite
)

// Store is the database. Its methods may be called concurrently.
type Store struct {
	db       *sql.DB
	postgres bool
	created  bool
}

// Open opens a database and migrates it to the newest format. The database is the name of an SQLite file, or the URL of
// a PostgreSQL database (postgres://...). Open refuses a newer or damaged one with ErrNewer or ErrDamaged.
func Open(ctx context.Context, database string) (*Store, error) {
	s := &Store{postgres: strings.HasPrefix(database, "postgres://") || strings.HasPrefix(database, "postgresql://")}

	name, open := database, s.openSQLite
	if s.postgres {
		name, open = "PostgreSQL", s.openPostgres
	}

	if err := open(ctx, database); err != nil {
		if s.db != nil {
			_ = s.db.Close() // The first error is the one that matters.
		}
		return nil, &openError{name, err}
	}

	return s, nil
}

const (
	maxConnections = 8

	// busyTimeout is how long a statement waits for another writer of an SQLite file.
	busyTimeout = 10 * time.Second
)

func (s *Store) openPostgres(ctx context.Context, address string) (err error) {
	separator := "?"
	if strings.Contains(address, separator) {
		separator = "&"
	}

	// Without prepared statements PostgreSQL plans each search for its own terms, and connection poolers can be used.
	if s.db, err = sql.Open("pgx", address+separator+"default_query_exec_mode=exec"); err != nil {
		return err
	}
	s.db.SetMaxOpenConns(maxConnections)

	return s.migrate(ctx, migrations)
}

func (s *Store) openSQLite(ctx context.Context, file string) (err error) {
	if err := prepareFile(file); err != nil {
		return err
	}

	options := fmt.Sprintf("?_pragma=busy_timeout(%d)", busyTimeout.Milliseconds()) +
		"&_pragma=synchronous(FULL)&_pragma=foreign_keys(1)&_pragma=cache_size(-32000)&_txlock=immediate"
	if s.db, err = sql.Open("sqlite", "file:"+(&url.URL{Path: file}).EscapedPath()+options); err != nil {
		return err
	}
	s.db.SetMaxOpenConns(maxConnections)

	if err := s.checkPages(ctx); err != nil {
		return err
	}
	if err := s.migrate(ctx, migrations); err != nil {
		return err
	}

	// The mode is stored in the file, so it is set only after the file has been accepted.
	return s.useWAL(ctx)
}

// useWAL switches an SQLite file to the write-ahead log. For this statement SQLite does not wait for another writer,
// such as a command that migrates the file while the hub starts, so it is repeated.
func (s *Store) useWAL(ctx context.Context) error {
	const pause = 20 * time.Millisecond

	for deadline := time.Now().Add(busyTimeout); ; time.Sleep(pause) {
		_, err := s.db.ExecContext(ctx, "PRAGMA journal_mode = WAL")
		if !isBusy(err) || time.Now().After(deadline) {
			return err
		}
	}
}

// prepareFile creates a missing SQLite file, which SQLite itself would let everybody read.
func prepareFile(file string) error {
	info, err := os.Stat(file)
	if err == nil && !info.Mode().IsRegular() {
		return errors.New("not a regular file")
	}

	// SQLite would delete the log of an empty file, and with it the only data that is left.
	empty := errors.Is(err, os.ErrNotExist) || err == nil && info.Size() == 0
	if log, err := os.Stat(file + "-wal"); empty && err == nil && log.Size() > 0 {
		return fmt.Errorf("%w: the file is missing or empty, but %s-wal has data", ErrDamaged, file)
	}

	f, err := os.OpenFile(file, os.O_CREATE|os.O_RDWR, 0o600)
	if e, ok := errors.AsType[*os.PathError](err); ok {
		return e.Err
	}

	return f.Close()
}

// Close closes the database.
func (s *Store) Close() error { return s.db.Close() }

// transact runs f in a transaction.
func (s *Store) transact(ctx context.Context, f func(*sql.Tx) error) error {
	tx, err := s.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	if err := f(tx); err != nil {
		_ = tx.Rollback() // It fails if the database has ended the transaction itself, as after a full disk.
		return err
	}
	return tx.Commit()
}

// executor is the database or a transaction.
type executor interface {
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
}

// exec runs a statement that must change at least one row.
func exec(ctx context.Context, db executor, query string, args ...any) error {
	result, err := db.ExecContext(ctx, query, args...)
	if err != nil {
		return err
	}
	if n, err := result.RowsAffected(); err != nil || n > 0 {
		return err
	}
	return ErrNotFound
}

// query returns the rows of a query, each read by scan.
func query[T any](ctx context.Context, s *Store, scan func(scan func(...any) error, row *T) error, query string, args ...any) ([]T, error) {
	rows, err := s.db.QueryContext(ctx, query, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var all []T
	for rows.Next() {
		var row T
		if err := scan(rows.Scan, &row); err != nil {
			return nil, err
		}
		all = append(all, row)
	}
	return all, rows.Err()
}

// value reads the only column of a row.
func value[T any](scan func(...any) error, v *T) error { return scan(v) }

// one returns the only row of a result.
func one[T any](rows []T, err error) (T, error) {
	var none T
	if err != nil {
		return none, err
	}
	if len(rows) == 0 {
		return none, ErrNotFound
	}
	return rows[0], nil
}

// hash is the form in which the database keeps a random secret. These are too long to be guessed, unlike passwords.
func hash(secret string) []byte {
	sum := sha256.Sum256([]byte(secret))
	return sum[:]
}

// date converts a time in the database, in milliseconds.
func date(ms int64) time.Time { return time.UnixMilli(ms).UTC() }

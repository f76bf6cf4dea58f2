// Package store keeps the hub's reports, accounts and audit log in a database: SQLite in one file, or PostgreSQL for several hubs. Both get the same queries.
//
// Everything that several hubs must agree on, such as sessions and rate limits, is in the database, so a hub has no state of its own. A write is on disk
// before the method that makes it returns.
package store

import (
	"context"
	"crypto/sha256"
	"database/sql"
	_ "embed"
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
type Store struct{ db *sql.DB }

// ErrNotFound means that something does not exist, or that the caller may not see it.
var ErrNotFound = errors.New("not found")

// Error is a request that the store refuses, with a hint for the person who made it.
type Error struct{ Reason, Hint string }

func (e *Error) Error() string { return e.Reason }

// Hints returns what to do about the error.
func (e *Error) Hints() []string { return []string{e.Hint} }

//go:embed schema.sql
var schema string

// Open opens a database and creates missing tables. The database is the name of an SQLite file, or the URL of a PostgreSQL database (postgres://...).
func Open(ctx context.Context, database string) (*Store, error) {
	separator := "?"
	if strings.Contains(database, separator) {
		separator = "&"
	}
	// Without prepared statements PostgreSQL plans each search for its own terms, and connection poolers can be used.
	driver, source := "pgx", database+separator+"default_query_exec_mode=exec"
	tables := strings.NewReplacer("INTEGER", "BIGINT", " WITHOUT ROWID", "").Replace(schema)
	if !strings.HasPrefix(database, "postgres://") && !strings.HasPrefix(database, "postgresql://") {
		driver, tables = "sqlite", schema
		source = "file:" + (&url.URL{Path: database}).EscapedPath() +
			"?_pragma=busy_timeout(10000)&_pragma=journal_mode(WAL)&_pragma=synchronous(FULL)&_pragma=foreign_keys(1)&_pragma=cache_size(-32000)&_txlock=immediate"
		f, err := os.OpenFile(database, os.O_CREATE|os.O_RDWR, 0o600) // SQLite would let everybody read it
		if err != nil {
			return nil, err
		}
		if err := f.Close(); err != nil {
			return nil, err
		}
	}
	db, err := sql.Open(driver, source)
	if err != nil {
		return nil, err
	}
	db.SetMaxOpenConns(8)
	s := &Store{db}
	err = s.transact(ctx, func(tx *sql.Tx) error {
		if driver == "pgx" { // several hubs may start at the same time
			if _, err := tx.ExecContext(ctx, "SELECT pg_advisory_xact_lock(5412)"); err != nil {
				return err
			}
		}
		_, err := tx.ExecContext(ctx, tables)
		return err
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("database: %w", err), db.Close())
	}
	return s, nil
}

// Close closes the database.
func (s *Store) Close() error { return s.db.Close() }

// Ping checks that the database responds.
func (s *Store) Ping(ctx context.Context) error { return s.db.PingContext(ctx) }

// transact runs f in a transaction.
func (s *Store) transact(ctx context.Context, f func(*sql.Tx) error) error {
	tx, err := s.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	if err := f(tx); err != nil {
		return errors.Join(err, tx.Rollback())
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

package store

import (
	"context"
	"crypto/rand"
	"database/sql"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// Account is a person who can sign in.
type Account struct {
	Name   string
	Role   string
	Groups []string // ascending
}

// Roles of an account.
const (
	User  = "user"
	Admin = "admin"
)

const minPassword = 10

var validName = lazyregexp.New(`^[\pL\pN][\pL\pN._@+-]*$`)

func checkName(name string) error {
	if len(name) > 100 || !validName.MatchString(name) || name == Private || name == Public || name == ByLink {
		return &Error{fmt.Sprintf("invalid name %q", name), "use letters, digits and . _ @ + -"}
	}
	return nil
}

func hashPassword(password string) (string, error) {
	if len(password) < minPassword || len(password) > 72 { // bcrypt ignores the rest
		return "", &Error{fmt.Sprintf("a password must be %d to 72 bytes long", minPassword), "choose another password"}
	}
	sum, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.DefaultCost)
	return string(sum), err
}

// AddAccount adds an account with a password.
func (s *Store) AddAccount(ctx context.Context, name, role, password string) error {
	if err := checkName(name); err != nil {
		return err
	}
	sum, err := hashPassword(password)
	if err != nil {
		return err
	}
	taken, err := s.insertAccount(ctx, name, role, sum, nil)
	if taken != "" {
		return &Error{fmt.Sprintf("the account %s already exists", taken), "choose another name"}
	}
	return err
}

// insertAccount adds an account. If one has that name already, in any case, it returns the name of that account instead.
func (s *Store) insertAccount(ctx context.Context, name, role, sum string, subject *string) (taken string, err error) {
	others, err := s.accountsNamed(ctx, name)
	if err != nil {
		return "", err
	}
	if len(others) > 0 {
		return others[0], nil
	}

	err = exec(ctx, s.db, "INSERT INTO accounts (name, password, subject, role) VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING", name, sum, subject, role)
	if errors.Is(err, ErrNotFound) { // Another request has just added it.
		return name, nil
	}
	return "", err
}

// SetPassword changes the password of an account and ends its sessions.
func (s *Store) SetPassword(ctx context.Context, name, password string) error {
	sum, err := hashPassword(password)
	if err != nil {
		return err
	}
	if name, err = s.AccountNamed(ctx, name); err != nil {
		return err
	}
	err = exec(ctx, s.db, "UPDATE accounts SET password = $2 WHERE name = $1", name, sum)
	if errors.Is(err, ErrNotFound) {
		return &Error{fmt.Sprintf("no account named %q", name), "add it first"}
	}
	if err != nil {
		return err
	}
	_, err = s.db.ExecContext(ctx, "DELETE FROM tokens WHERE owner = $1 AND scope = $2", name, Session)
	return err
}

// CheckPassword returns ErrNotFound unless the account exists and has this password.
func (s *Store) CheckPassword(ctx context.Context, name, password string) error {
	if checkName(name) != nil { // PostgreSQL refuses to compare some texts.
		return ErrNotFound
	}

	sum, err := one(query(ctx, s, value[string], "SELECT password FROM accounts WHERE name = $1", name))
	if err != nil && !errors.Is(err, ErrNotFound) {
		return err
	}
	if sum == "" { // an account that does not exist takes as long as one that does
		sum = "$2a$10$7EqJtq98hPqEX7fNZaFWoOhi5BWX4Z2dPtcsWmMxEKWxkI5n5BqGy"
		_ = bcrypt.CompareHashAndPassword([]byte(sum), []byte(password))
		return ErrNotFound
	}
	if bcrypt.CompareHashAndPassword([]byte(sum), []byte(password)) != nil {
		return ErrNotFound
	}
	return nil
}

// SignIn returns the account of a subject of OpenID Connect. The first time it adds one with the given name.
func (s *Store) SignIn(ctx context.Context, subject, name string) (string, error) {
	account, err := one(query(ctx, s, value[string], "SELECT name FROM accounts WHERE subject = $1", subject))
	if !errors.Is(err, ErrNotFound) {
		return account, err
	}
	if err := checkName(name); err != nil {
		return "", err
	}
	taken, err := s.insertAccount(ctx, name, User, "", &subject)
	if taken != "" {
		return "", &Error{fmt.Sprintf("another account has the name %s", taken), "sign in with the password of that account, or ask an administrator to remove it"}
	}
	return name, err
}

// Removed is the owner of the reports of a removed account. No account can have this name.
const Removed = "(removed)"

// Holdings counts what an account has.
type Holdings struct {
	Private, Shared int // reports, by their audience
	Keys, Links     int // that have not expired
}

// Holdings returns what an account has.
func (s *Store) Holdings(ctx context.Context, name string) (Holdings, error) {
	if checkName(name) != nil {
		return Holdings{}, ErrNotFound
	}

	const (
		reports = "(SELECT count(*) FROM reports WHERE owner = $1 AND audience "
		tokens  = "(SELECT count(*) FROM tokens WHERE owner = $1 AND expires > $2 AND scope "
		text    = "SELECT " + reports + "= 'private'), " + reports + "<> 'private'), " +
			tokens + "IN ('upload', 'read')), " + tokens + "= 'link') FROM accounts WHERE name = $1"
	)
	return one(query(ctx, s, func(scan func(...any) error, h *Holdings) error {
		return scan(&h.Private, &h.Shared, &h.Keys, &h.Links)
	}, text, name, time.Now().UnixMilli()))
}

// RemoveAccount removes an account with its keys, links and private reports. Others keep the reports that it shared with them.
func (s *Store) RemoveAccount(ctx context.Context, name string) error {
	if checkName(name) != nil {
		return ErrNotFound
	}

	return s.transact(ctx, func(tx *sql.Tx) error {
		for _, text := range []string{
			"DELETE FROM reports WHERE owner = $1 AND audience = 'private'",
			"UPDATE reports SET owner = '" + Removed + "' WHERE owner = $1",
		} {
			if _, err := tx.ExecContext(ctx, text, name); err != nil {
				return err
			}
		}
		return exec(ctx, tx, "DELETE FROM accounts WHERE name = $1", name)
	})
}

// Accounts returns all accounts by name.
func (s *Store) Accounts(ctx context.Context) ([]Account, error) {
	rows, err := query(ctx, s, func(scan func(...any) error, a *Account) error {
		a.Groups = make([]string, 1)
		return scan(&a.Name, &a.Role, &a.Groups[0])
	}, "SELECT accounts.name, role, COALESCE(team, '') FROM accounts LEFT JOIN members ON members.name = accounts.name ORDER BY accounts.name, team")
	var all []Account
	for _, a := range rows {
		if last := len(all) - 1; last >= 0 && all[last].Name == a.Name {
			all[last].Groups = append(all[last].Groups, a.Groups...)
		} else {
			all = append(all, a)
		}
	}
	return all, err
}

// Groups returns the groups of an account.
func (s *Store) Groups(ctx context.Context, name string) ([]string, error) {
	return query(ctx, s, value[string], "SELECT team FROM members WHERE name = $1 ORDER BY team", name)
}

// SetGroups replaces the groups of an account. A group that exists keeps its spelling.
func (s *Store) SetGroups(ctx context.Context, name string, groups []string) error {
	if checkName(name) != nil {
		return ErrNotFound
	}

	groups, err := s.groupsNamed(ctx, groups)
	if err != nil {
		return err
	}
	return s.transact(ctx, func(tx *sql.Tx) error {
		_, err := tx.ExecContext(ctx, "DELETE FROM members WHERE name = $1", name)
		for _, g := range groups {
			if err == nil {
				_, err = tx.ExecContext(ctx, "INSERT INTO members (team, name) SELECT $2, name FROM accounts WHERE name = $1", name, g)
			}
		}
		return err
	})
}

// Scope is what a Token can be used for.
type Scope string

// The scopes.
const (
	Session Scope = "session" // of a browser: everything that its owner may do
	Uploads Scope = "upload"  // API key: add reports
	Reads   Scope = "read"    // API key: search and read the reports that its owner may see
	Link    Scope = "link"    // read one report
)

// Token is a session, an API key or a link. Whoever has its secret can use it until it expires.
type Token struct {
	ID       string // identifies the token, but does not allow its use
	Owner    string
	Role     string // of its owner
	Scope    Scope
	Name     string // of a key
	Audience string // of the reports that are uploaded with a key
	Report   ID     // of a link; 0: none
	Expires  time.Time
}

const tokenQuery = "SELECT hash, owner, role, scope, tokens.name, audience, COALESCE(report, 0), expires " +
	"FROM tokens JOIN accounts ON accounts.name = owner WHERE expires > $1 AND "

func scanToken(scan func(...any) error, t *Token) error {
	var sum []byte
	var expires int64
	err := scan(&sum, &t.Owner, &t.Role, &t.Scope, &t.Name, &t.Audience, &t.Report, &expires)
	t.ID, t.Expires = hex.EncodeToString(sum), date(expires)
	return err
}

// Issue adds a token for its owner and returns its secret, which is not stored.
func (s *Store) Issue(ctx context.Context, t Token) (string, error) {
	if t.Scope == Uploads && t.Audience != ByLink {
		if err := s.mayShare(ctx, t.Owner, t.Audience); err != nil {
			return "", err
		}
	}
	secret := strings.ToLower(rand.Text())
	var report any
	if t.Scope == Link {
		report = int64(t.Report)
	}
	return secret, exec(ctx, s.db, "INSERT INTO tokens (hash, owner, scope, name, audience, report, expires) VALUES ($1, $2, $3, $4, $5, $6, $7)",
		hash(secret), t.Owner, string(t.Scope), clean(t.Name), t.Audience, report, t.Expires.UnixMilli())
}

// Token returns the token with a secret.
func (s *Store) Token(ctx context.Context, secret string) (Token, error) {
	return one(query(ctx, s, scanToken, tokenQuery+"hash = $2", time.Now().UnixMilli(), hash(secret)))
}

// Tokens returns the tokens of an account, latest expiry first.
func (s *Store) Tokens(ctx context.Context, owner string) ([]Token, error) {
	return query(ctx, s, scanToken, tokenQuery+"owner = $2 ORDER BY expires DESC", time.Now().UnixMilli(), owner)
}

// Revoke removes a token of an account.
func (s *Store) Revoke(ctx context.Context, owner, id string) error {
	sum, err := hex.DecodeString(id)
	if err != nil {
		return ErrNotFound
	}
	return exec(ctx, s.db, "DELETE FROM tokens WHERE owner = $1 AND hash = $2", owner, sum)
}

// Event is a line of the audit log.
type Event struct {
	At      time.Time
	Who     string // account; "": none
	Address string // of the client
	Action  string
	Subject string
}

// Log adds a line to the audit log.
func (s *Store) Log(ctx context.Context, e Event) error {
	return exec(ctx, s.db, "INSERT INTO audit (at, who, address, action, subject) VALUES ($1, $2, $3, $4, $5)",
		e.At.UnixMilli(), e.Who, e.Address, e.Action, clean(e.Subject))
}

// Events returns the newest lines of the audit log.
func (s *Store) Events(ctx context.Context, limit int) ([]Event, error) {
	return query(ctx, s, func(scan func(...any) error, e *Event) error {
		var at int64
		err := scan(&at, &e.Who, &e.Address, &e.Action, &e.Subject)
		e.At = date(at)
		return err
	}, fmt.Sprintf("SELECT at, who, address, action, subject FROM audit ORDER BY at DESC LIMIT %d", limit))
}

// Count returns the number of lines in the audit log since e.At that match the other fields of e.
func (s *Store) Count(ctx context.Context, e Event) (int, error) {
	return one(query(ctx, s, value[int],
		"SELECT count(*) FROM audit WHERE at >= $1 AND who = $2 AND address = $3 AND action = $4 AND subject = $5",
		e.At.UnixMilli(), e.Who, e.Address, e.Action, clean(e.Subject)))
}

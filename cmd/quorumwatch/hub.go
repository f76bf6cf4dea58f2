package main

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/source"
	"github.com/quorumwatch/quorumwatch/internal/input"
)

func newHubCommand(p *process) *cobra.Command {
	var s hub.Server
	var files hubFiles
	var check bool
	database := "hub.db"
	cmd := &cobra.Command{
		Use:   "hub",
		Short: "Serve uploaded reports to colleagues and providers",
		Long: `hub is a web server that stores the reports uploaded by 'quorumwatch report --publish' and shows
them as web pages. Reports can be searched by address, network, AS number, cluster, node, time and
text. They are private until their owner shares them.

It needs neither root nor Corosync. docs/hub.md describes its setup.`,
		Example: `  quorumwatch hub user add alice --admin
  quorumwatch hub --keep 2160h
  quorumwatch hub --listen :443 --url https://hub.example.org --tls-cert cert.pem --tls-key key.pem`,
		Args: unknownCommand,
	}
	cmd.PersistentFlags().StringVar(&database, "database", database, "SQLite `file`, or URL of a PostgreSQL database: postgres://user@host/name")
	f := cmd.Flags()
	f.StringVar(&s.Listen, "listen", "127.0.0.1:8413", "`address` of the web server")
	f.StringVar(&s.URL, "url", "", "`URL` at which browsers reach the hub; https except on this machine (default: 127.0.0.1 with the port of --listen)")
	f.StringVar(&files.cert, "tls-cert", "", "`file` with the certificate; not needed behind a proxy")
	f.StringVar(&files.key, "tls-key", "", "`file` with the key of the certificate")
	f.DurationVar(&s.Keep, "keep", 365*24*time.Hour, "`age` at which reports and audit log entries are deleted")
	f.IntVar(&s.Limits.PerHour, "per-hour", 100, "maximum `number` of reports that an account can upload in an hour")
	f.IntVar(&s.Limits.Megabytes, "quota", 5000, "maximum size of an account's reports, in `MB`; the database needs about a tenth")
	f.StringVar(&s.ASNFile, "asn-file", "", "`file` with AS numbers in MaxMind's format, such as GeoLite2-ASN.mmdb")
	f.StringVar(&s.Issuer, "oidc-issuer", "", "`URL` of an identity provider with OpenID Connect")
	f.StringVar(&s.ClientID, "oidc-client", "", "client `ID` of the hub at the identity provider")
	f.StringVar(&files.secret, "oidc-secret-file", "", "`file` with the hub's client secret for the identity provider")
	f.BoolVar(&check, "check", false, "only check the other flags and their files, without opening the database or the port")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if s.Keep <= 0 {
			return usage("to keep reports for a hundred years, use --keep 876000h", "--keep %v would delete every report", s.Keep)
		}
		if err := files.load(&s); err != nil {
			return err
		}
		if check {
			return s.Check()
		}

		return withStore(cmd.Context(), database, func(db *store.Store) error {
			s.Store, s.Log = db, newLogger(p, config.Log{Format: config.FormatAuto})
			return s.Run(cmd.Context())
		})
	}
	cmd.AddCommand(newHubUserCommand(p, &database))
	return cmd
}

// hubFiles are the names of the files with the hub's secrets.
type hubFiles struct{ cert, key, secret string }

// load reads the files that the server needs.
func (f hubFiles) load(s *hub.Server) error {
	if s.Issuer != "" {
		if f.secret == "" {
			return &hinted{errors.New("--oidc-issuer needs --oidc-secret-file"), "save the hub's client secret in a file"}
		}
		secret, err := source.ReadFile(f.secret, source.MaxText)
		if err != nil {
			return err
		}
		if s.Secret = input.Secret(secret); strings.Contains(s.Secret, "\x00") {
			return &hinted{fmt.Errorf("%s: not UTF-8 text: it has NUL bytes", f.secret), "save it as UTF-8"}
		}
	}

	if f.cert == "" {
		return nil
	}
	if f.key == "" {
		return &hinted{errors.New("--tls-cert needs --tls-key"), "pass the same file to both flags if it contains the certificate and the key"}
	}

	cert, certErr := source.ReadFile(f.cert, source.MaxText)
	key, keyErr := source.ReadFile(f.key, source.MaxText)
	if err := cmp.Or(certErr, keyErr); err != nil {
		return err
	}

	pair, err := tls.X509KeyPair(input.Decode(cert), input.Decode(key))
	if err != nil {
		return fmt.Errorf("%s and %s: %w", f.cert, f.key, err)
	}
	s.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}

	return nil
}

func withStore(ctx context.Context, database string, f func(*store.Store) error) error {
	db, err := store.Open(ctx, database)
	if err != nil {
		return err
	}
	return errors.Join(f(db), db.Close())
}

func newHubUserCommand(p *process, database *string) *cobra.Command {
	withPassword := func(use, short string, f func(ctx context.Context, db *store.Store, name, password string) error) *cobra.Command {
		return &cobra.Command{
			Use:   use,
			Short: short,
			Args:  arguments(cobra.ExactArgs(1)),
			RunE: func(cmd *cobra.Command, args []string) error {
				return withStore(cmd.Context(), *database, func(db *store.Store) error {
					password, err := readPassword(cmd.Context(), p)
					if err != nil {
						return err
					}
					return f(cmd.Context(), db, args[0], password)
				})
			},
		}
	}
	var admin bool
	add := withPassword("add name", "Add an account, with a password from standard input", func(ctx context.Context, db *store.Store, name, password string) error {
		role := store.User
		if admin {
			role = store.Admin
		}
		return db.AddAccount(ctx, name, role, password)
	})
	add.Flags().BoolVar(&admin, "admin", false, "make the account an administrator, who can manage other accounts")
	change := withPassword("password name", "Change a password to one from standard input, and end the account's sessions", func(ctx context.Context, db *store.Store, name, password string) error {
		return db.SetPassword(ctx, name, password)
	})
	return parent("user", "Manage accounts in the database of the hub", add, change)
}

// askTwice returns a password that was typed twice, because nobody sees a typing error in it.
func askTwice(ask func(prompt string) ([]byte, error)) (string, error) {
	first, err := ask("Password: ")
	if err != nil {
		return "", err
	}
	second, err := ask("Repeat the password: ")
	if err == nil && string(first) != string(second) {
		err = &hinted{errors.New("the two passwords differ"), "no account was changed; run the command again"}
	}

	return string(first), err
}

// readPassword reads a line from standard input. On a terminal it asks twice, and does not show what is typed.
func readPassword(ctx context.Context, p *process) (string, error) {
	if f, ok := p.in.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		// After a signal the process exits while it waits here, and the terminal must show input again.
		if state, err := term.GetState(int(f.Fd())); err == nil {
			defer context.AfterFunc(ctx, func() { _ = term.Restore(int(f.Fd()), state) })()
		}

		return askTwice(func(prompt string) ([]byte, error) {
			fmt.Fprint(p.err, prompt)
			defer fmt.Fprintln(p.err)
			return term.ReadPassword(int(f.Fd()))
		})
	}

	const maxLine = 1024 // The store refuses much shorter passwords.
	line, _ := bufio.NewReader(transform.NewReader(io.LimitReader(p.in, maxLine), unicode.BOMOverride(transform.Nop))).ReadString('\n')
	line = strings.TrimRight(line, "\r\n")
	if strings.Contains(line, "\x00") {
		return "", &hinted{errors.New("the password on standard input is not UTF-8 text: it has NUL bytes"), "save it as UTF-8"}
	}
	if line == "" {
		return "", &hinted{errors.New("no password on standard input"), "pipe it to this command, or run the command in a terminal to be prompted"}
	}
	return line, nil
}

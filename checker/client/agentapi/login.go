package agentapi

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"github.com/quorumwatch/quorumwatch/internal/remote"
)

// Login says how to recognize an agent, and how to log in to it. The zero Login trusts the system's CAs.
type Login struct {
	CAFile       string   // These CAs, in PEM, replace the system's.
	Fingerprints []string // These SHA-256 sums of certificates replace all CAs.

	Token    remote.Secret // This is an API token of Proxmox VE, or the bearer token of a proxy.
	User     string        // This user of web.config_file logs in if there is no token.
	Password remote.Secret
}

// Or returns l, completed by fallback. What to trust and who logs in are each taken as a whole, except that a user
// and its password may come from different places.
func (l Login) Or(fallback Login) Login {
	if l.CAFile == "" && len(l.Fingerprints) == 0 {
		l.CAFile = fallback.CAFile
		l.Fingerprints = fallback.Fingerprints
	}

	if l.Token == "" && l.User == "" && l.Password == "" {
		l.Token = fallback.Token
	}
	if l.Token == "" && l.User == "" {
		l.User = fallback.User
	}
	if l.Token == "" && l.Password == "" {
		l.Password = fallback.Password
	}

	return l
}

func (l Login) isZero() bool {
	return l.CAFile == "" && len(l.Fingerprints) == 0 && !l.hasCredentials()
}

func (l Login) hasCredentials() bool { return l.Token != "" || l.User != "" || l.Password != "" }

// authorize adds the token, or the user and the password, to a request.
func (l Login) authorize(request *http.Request) error {
	switch {
	case !l.hasCredentials():
		return nil

	case l.Token != "":
		token, err := l.Token.Value()
		if err != nil {
			return unusable("the token cannot be read: %v", err)
		}
		if strings.ContainsFunc(token, unicode.IsControl) {
			return unusable("the token has several lines")
		}
		request.Header.Set("Authorization", "Bearer "+strings.TrimPrefix(token, "PVEAPIToken="))

	case l.User == "" || l.Password == "":
		return unusable("a login needs both a user and a password")

	default:
		password, err := l.Password.Value()
		if err != nil {
			return unusable("the password cannot be read: %v", err)
		}
		request.SetBasicAuth(l.User, password)
	}

	return nil
}

// unusable returns the error about a login that cannot be used.
func unusable(format string, args ...any) *Error {
	reason := fmt.Sprintf(format, args...)
	return &Error{Reason: reason, Brief: reason, hint: hintLogin}
}

// tlsConfig returns the settings that recognize the agent's certificate.
func (l Login) tlsConfig() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}

	switch {
	case len(l.Fingerprints) > 0:
		config.InsecureSkipVerify = true // The fingerprint replaces the check of the chain and the name.
		config.VerifyConnection = l.verifyFingerprint

	case l.CAFile != "":
		text, err := remote.ReadFile(l.CAFile, remote.MaxFile)
		config.RootCAs = x509.NewCertPool()
		if err == nil && !config.RootCAs.AppendCertsFromPEM(text) {
			err = fmt.Errorf("%s: no certificate in PEM format", l.CAFile)
		}
		if err != nil {
			reason := fmt.Sprintf("the CA file cannot be used: %v", err)
			return nil, &Error{Reason: reason, Brief: reason, hint: "the CA of a Proxmox VE cluster is " + proxmoxCA, err: err}
		}
	}

	return config, nil
}

// otherCertificateError is the fingerprint of a certificate that is not among the expected ones.
type otherCertificateError string

func (e otherCertificateError) Error() string {
	return "the certificate has a different fingerprint: " + string(e)
}

func (l Login) verifyFingerprint(state tls.ConnectionState) error {
	got := fingerprintOf(state.PeerCertificates[0]) // A client always gets a certificate.
	matches := func(want string) bool {
		return strings.EqualFold(strings.ReplaceAll(want, ":", ""), strings.ReplaceAll(got, ":", ""))
	}

	if !slices.ContainsFunc(l.Fingerprints, matches) {
		return otherCertificateError(got)
	}
	return nil
}

// fingerprintOf returns the SHA-256 sum of a certificate as Proxmox VE shows it.
func fingerprintOf(c *x509.Certificate) string {
	return strings.ReplaceAll(fmt.Sprintf("% X", sha256.Sum256(c.Raw)), " ", ":")
}

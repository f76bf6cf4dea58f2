package agentapi

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"syscall"
)

// Error says why an agent gave no usable answer.
type Error struct {
	Place  string // This is the URL, or "" if the fault is on this host.
	Reason string
	Brief  string // This is the reason in a few words, for a table.
	Status int    // This is the HTTP status of a refusal, and else 0.

	hint string
	err  error
}

func (e *Error) Error() string {
	if e.Place == "" {
		return e.Reason
	}
	return e.Place + ": " + e.Reason
}

func (e *Error) Unwrap() error { return e.err }

// Hints returns what the user can do.
func (e *Error) Hints() []string { return []string{e.hint} }

// StrangerError means that a process of another user listens in the place of this host's agent.
type StrangerError struct {
	User string
	Port int
}

func (e *StrangerError) Error() string {
	return fmt.Sprintf("a process of user %s is listening on port %d instead of the agent", e.User, e.Port)
}

// StartCommand starts the agent of the Debian package.
const StartCommand = "systemctl start quorumwatch"

const (
	proxmoxCA = "/etc/pve/pve-root-ca.pem on its nodes"

	hintListen = "check that the agent runs and listens there (web.listen), or use --agent for another one"
	hintAgent  = "check that this is the address of a quorumwatch agent"
	hintLogin  = "use --agent-token file:/path with a Proxmox VE API token, or --agent-user and --agent-password"
)

// failure explains why a request got no answer.
func (a *Agent) failure(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	if e, ok := errors.AsType[*url.Error](err); ok {
		err = e.Err
	}

	e := &Error{Place: a.String(), Reason: err.Error(), Brief: "the agent does not answer", hint: hintListen, err: err}
	untrusted, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err)
	_, isOther := errors.AsType[otherCertificateError](err)
	stranger, isStranger := errors.AsType[*StrangerError](err)
	_, isUnresolved := errors.AsType[*net.DNSError](err)

	switch {
	case errors.Is(err, context.DeadlineExceeded):
		e.Reason = "no answer in time"

	case errors.Is(err, syscall.ECONNREFUSED):
		e.Reason = "connection refused"
		e.Brief = "the connection is refused"
		e.hint = "start the agent there with '" + StartCommand + "', and add this address to its web.listen"
		if a.address.isLoopback() {
			e.hint = "start the agent with '" + StartCommand + "'; if it runs, check web.listen; --agent asks another host"
		}

	case isStranger:
		e.Brief = e.Reason
		e.hint = fmt.Sprintf("'ss -ltnp sport = %d' shows it; if it is a tunnel or a demo that you trust, use --agent %s", stranger.Port, a)

	case isUnresolved:
		e.Brief = "the name does not resolve"
		e.hint = "use a host name, an address, or a name from clusters in the configuration"

	case isUntrusted:
		e.Reason = "the certificate is not trusted: " + strings.TrimPrefix(untrusted.Err.Error(), "x509: ")
		e.Brief = "the certificate is not trusted"
		e.hint = fmt.Sprintf("use --agent-ca-file with a copy of %s; or, if 'pvenode cert info' there shows the same, --agent-fingerprints %s",
			proxmoxCA, fingerprintOf(untrusted.UnverifiedCertificates[0]))

	case isOther:
		e.Brief = "the certificate has a different fingerprint"
		e.hint = "compare it with 'pvenode cert info' on that node; a CA file remains valid when a certificate is renewed"

	case errors.Is(err, http.ErrSchemeMismatch):
		e.Reason = "the server does not use TLS"
		e.Brief = e.Reason
		e.hint = "if you expect that, write http://" + a.address.url.Host
	}

	return e
}

// refusal explains an answer with another status than 200. It does not quote the server, which may repeat the login.
func (a *Agent) refusal(path string, response *http.Response) *Error {
	status := strings.TrimSpace(fmt.Sprintf("%d %s", response.StatusCode, http.StatusText(response.StatusCode)))
	e := &Error{Place: a.String() + path, Reason: status, Brief: "the answer is " + status, Status: response.StatusCode, hint: hintAgent}

	if e.explain(response) {
		return e
	}

	needsLogin := e.Status == http.StatusUnauthorized
	sentLogin := response.Request.Header.Get("Authorization") != ""

	switch {
	case wantsTLS(response):
		e.Reason = "the server uses TLS"
		e.Brief = e.Reason
		e.hint = "write https://, or omit the scheme"

	case needsLogin && sentLogin:
		e.Brief = "the login is refused"
		e.hint = "the login is refused: a Proxmox VE token has the form USER@REALM!NAME=SECRET; an agent with web.config_file needs a user"

	case needsLogin:
		e.Brief = "the agent needs a login"
		e.hint = hintLogin
		if !a.isPrivate(a.base.Load()) {
			e.hint = "a login is sent only with TLS: give the agent a certificate in web.config_file, or use 'ssh -L'"
		}

	case e.Status == http.StatusForbidden:
		e.Brief = "the login lacks a permission"
		e.hint = "a Proxmox VE token needs Sys.Audit on that node; 'quorumwatch proxmox token' shows how to create one"

	case e.Status == http.StatusServiceUnavailable:
		e.hint = "try again in a few seconds: the agent is busy or has only just started, or pveproxy on its node does not answer and so cannot check the login"

	case e.Status == http.StatusMisdirectedRequest:
		e.hint = "on its loopback address an agent answers only to localhost, 127.0.0.1 and [::1]"

	case e.Status == http.StatusNotFound:
		e.hint = hintAgent + " of the same version"
	}

	return e
}

// unreadable explains an answer that cannot be decoded. Its text may be nil.
func (a *Agent) unreadable(path string, text []byte, err error) *Error {
	if large, ok := errors.AsType[*http.MaxBytesError](err); ok {
		err = fmt.Errorf("%w: the limit is %d MiB", errTooLarge, large.Limit>>20)
	}
	e := &Error{Place: a.String() + path, Reason: err.Error(), Brief: "the response does not come from an agent", hint: hintAgent, err: err}

	if errors.Is(err, errTooLarge) {
		e.Brief = errTooLarge.Error()
	}

	var head struct{ Software string }
	if json.Unmarshal(text, &head) == nil && head.Software != "" {
		e.Brief = "this command cannot read the report of version " + head.Software
		e.Reason = e.Brief + ": " + e.Reason
		e.hint = "use the same version of quorumwatch on both hosts"
	}

	return e
}

// explain takes the reason and the hint from a response in which the agent gives them, and reports whether it does.
func (e *Error) explain(response *http.Response) bool {
	if response.Header.Get("Content-Type") != "application/json" {
		return false
	}

	var body struct{ Error, Hint string }
	err := json.NewDecoder(io.LimitReader(response.Body, 4096)).Decode(&body)
	if err != nil || body.Error == "" || body.Hint == "" {
		return false
	}

	e.Place = ""
	e.Reason = body.Error
	e.hint = body.Hint
	return true
}

// wantsTLS reports whether a response is the one with which Go's TLS server refuses plain HTTP. It consumes the body
// of every response with that status.
func wantsTLS(response *http.Response) bool {
	if response.StatusCode != http.StatusBadRequest {
		return false
	}

	text, _ := io.ReadAll(io.LimitReader(response.Body, 200))
	return strings.Contains(string(text), "HTTP request to an HTTPS server")
}

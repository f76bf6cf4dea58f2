package api

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"unicode"

	pve "github.com/luthermonson/go-proxmox"

	"github.com/quorumwatch/quorumwatch/internal/manual"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// fault converts the error of a request to a Fault.
func (c *client) fault(where string, err error) proxmox.Fault {
	f := proxmox.Fault{Source: proxmox.FromAPI, Where: where}
	if apiErr, ok := pve.AsAPIError(err); ok {
		c.explain(&f, apiErr)
		f.Reason = printable(f.Reason)
		return f
	}
	network, isNetwork := errors.AsType[net.Error](err) // every *url.Error is one too: there was no answer
	if ue, ok := errors.AsType[*url.Error](err); ok {
		err = ue.Err // the URL is already in Where
	}
	f.Reason = printable(err.Error())
	_, badCertificate := errors.AsType[*tls.CertificateVerificationError](err)
	_, badFingerprint := errors.AsType[*wrongFingerprint](err)
	_, tooLarge := errors.AsType[*http.MaxBytesError](err)
	switch {
	case errors.Is(err, errNoPmxcfs):
		f.Kind, f.Hint = proxmox.PmxcfsDown, "read `systemctl status pve-cluster`"
	case tooLarge:
		f.Kind, f.Reason = proxmox.TooLarge, fmt.Sprintf("the answer is larger than %d MiB", maxAnswer>>20)
	case badCertificate || badFingerprint:
		f.Kind = proxmox.Certificate
		f.Hint = "configure the cluster's CA (" + clusterCA + ") or the node's fingerprint (pvenode cert info); " +
			"renew an expired certificate: pvecm updatecerts -f"
	case errors.Is(err, context.DeadlineExceeded) || isNetwork && network.Timeout():
		f.Kind, f.Reason, f.Hint = proxmox.TimedOut, "no answer in "+c.transport.timeout.String(), "read `systemctl status pveproxy pvedaemon pve-cluster`"
	case errors.Is(err, syscall.ECONNREFUSED):
		f.Kind, f.Hint = proxmox.Unreachable, "read `systemctl status pveproxy`"
	case isNetwork:
		f.Kind, f.Hint = proxmox.Unreachable, "is the node up, and port "+proxmox.APIPort+" open to this host?"
	default:
		f.Kind, f.Reason, f.Hint = proxmox.Malformed, "not a Proxmox VE response: "+f.Reason, "is the endpoint a Proxmox VE node?"
	}
	return f
}

// explain sets kind, reason and hint for a status other than 200.
func (c *client) explain(f *proxmox.Fault, e *pve.APIError) {
	f.Reason = strings.TrimSuffix(fmt.Sprintf("status %d: %s", e.StatusCode, e.Message), ": ")
	switch status := e.StatusCode; {
	case pve.IsForbidden(e): // before IsNotAuthorized, which also matches 403
		f.Kind, f.Hint = proxmox.Forbidden, "the token needs Sys.Audit on /, with propagation, for its user too; see "+manual.Page("proxmox.md")
	case pve.IsNotAuthorized(e) && (c.token.accepted || strings.Contains(e.Message, "expired")):
		// Proxmox VE 9 has the same message for all reasons, but the token was accepted before, so it is not misspelled.
		f.Kind, f.Hint = proxmox.TokenExpired, "it has expired, or was removed or changed: pveum user token list USER"
	case pve.IsNotAuthorized(e):
		f.Kind, f.Hint = proxmox.TokenRefused, "check the token file against: pveum user token list USER; an expired token gives the same message"
	case status == http.StatusFailedDependency:
		f.Kind, f.Hint = proxmox.NotClustered, "the node is not in a cluster"
	case status == http.StatusNotFound || status == http.StatusNotImplemented || strings.Contains(e.Message, "migrated to rules"):
		// pve.IsNotFound also matches errors 500 such as "no such cluster node", which are not harmless.
		f.Kind = proxmox.Unsupported
	case status >= pve.StatusNodeConnectFailed && status <= 599: // pveproxy could not forward the request; pve.IsNodeUnreachable omits 597 to 599
		f.Kind, f.Hint = proxmox.PeerDown, "pvedaemon does not answer there: `systemctl status pvedaemon`"
	case status >= 300 && status < 400:
		f.Kind, f.Hint = proxmox.Misconfigured, "the endpoint redirects; use the address of the node itself, with port "+proxmox.APIPort
	default:
		f.Kind = proxmox.ServerError
	}
}

// printable makes text from outside safe to print: one line of at most 200 characters.
func printable(text string) string {
	text = strings.TrimSpace(strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) || r == '\uFFFD' {
			return ' '
		}
		return r
	}, text))
	if runes := []rune(text); len(runes) > 200 {
		text = string(runes[:200]) + "…"
	}
	return text
}

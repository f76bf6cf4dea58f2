package agentapi

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
)

// defaultPort is the port in the default of web.listen.
const defaultPort = "8412"

// ErrAddress means that a text is not the address of an agent.
var ErrAddress = errors.New("not HOST, HOST:PORT or an http or https URL")

// address is where an agent listens.
type address struct {
	url       *url.URL      // It has no user, query or final slash.
	user      *url.Userinfo // It is nil unless the text has USER:PASSWORD@.
	hasScheme bool          // If it is false, the scheme of url is the one to try first.
}

// CheckAddress returns an error that wraps ErrAddress if New would refuse the text.
func CheckAddress(text string) error {
	_, err := parseAddress(text)
	return err
}

// WithoutUser returns an address without its user and password.
func WithoutUser(text string) string {
	if !strings.Contains(text, "@") {
		return text
	}

	a, err := parseAddress(text)
	if err != nil {
		return "***"
	}
	return a.url.String()
}

// parseAddress reads HOST or HOST:PORT, which may have a path, or a URL. A URL without a port has that of its scheme.
func parseAddress(text string) (address, error) {
	invalid := fmt.Errorf("%q is %w", text, ErrAddress)
	if strings.Contains(text, "@") {
		invalid = fmt.Errorf("the value is %w", ErrAddress) // It may contain a password.
	}

	a := address{hasScheme: strings.Contains(text, "://")}
	if !a.hasScheme {
		if ip, err := netip.ParseAddr(text); err == nil && ip.Is6() {
			text = "[" + strings.Replace(text, "%", "%25", 1) + "]"
		}
		text = "https://" + text
	}

	u, err := url.Parse(text)
	if err != nil || !isServer(u) {
		return address{}, invalid
	}
	if !a.hasScheme && (u.Hostname() == "" || strings.Contains(u.Hostname(), ",") || strings.HasSuffix(u.Host, ":")) {
		return address{}, invalid
	}

	a.user = u.User
	a.url = &url.URL{Scheme: u.Scheme, Host: u.Host, Path: strings.TrimRight(u.Path, "/")}

	if !a.hasScheme {
		a.url.Host = net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), defaultPort))
		if a.isLoopback() {
			a.url.Scheme = "http"
		}
	}

	return a, nil
}

// isServer reports whether a URL names a web server, to whose path a route can be added.
func isServer(u *url.URL) bool {
	_, err := strconv.ParseUint(cmp.Or(u.Port(), defaultPort), 10, 16)
	isWeb := u.Scheme == "http" || u.Scheme == "https"

	return isWeb && err == nil && u.Host != "" && u.RawQuery == ""
}

// isLoopback reports whether requests stay on this host.
func (a address) isLoopback() bool {
	host := a.url.Hostname()
	ip, err := netip.ParseAddr(host)

	return strings.EqualFold(host, "localhost") || err == nil && ip.Unmap().IsLoopback()
}

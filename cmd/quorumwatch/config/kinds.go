package config

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/input"
	"github.com/quorumwatch/quorumwatch/internal/remote"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// kind is the type of a value.
type kind struct {
	name   string                // in the help of flags; not a type name that viper converts
	values string                // the allowed values, for the example: "10ms to 1s"
	list   bool                  // several elements
	object reflect.Type          // type of an element; nil: text
	check  func(string) *Problem // of one element
}

// typ returns the type of the value.
func (k kind) typ() reflect.Type {
	element := cmp.Or(k.object, reflect.TypeFor[string]())
	if k.list {
		return reflect.SliceOf(element)
	}
	return element
}

// parse returns the value to store in viper for a text. It does not handle lists of objects.
func (k kind) parse(text string) any {
	if k.list {
		return splitList(text)
	}
	return text
}

func anything(string) *Problem { return nil }

func path() kind { return kind{name: "path", check: anything} }

func word() kind { return kind{name: "name", check: anything} }

// nodeNames is a list of names or ids of nodes.
func nodeNames() kind { return kind{name: "nodes", list: true, check: anything} }

// objects is a list of objects. They are checked while they are read and built.
func objects[T any]() kind {
	return kind{name: "YAML", list: true, object: reflect.TypeFor[T](), check: anything}
}

// secretFile is the absolute path of a file that holds a secret. The error does not quote the value, which may be the secret itself.
func secretFile() kind {
	return kind{name: "path", check: func(s string) *Problem {
		if !filepath.IsAbs(s) {
			return problem("use the path of a file that only root can read, such as /etc/quorumwatch/key", "not the absolute path of a file")
		}
		return nil
	}}
}

// secretURL is a URL that may contain a token, or a reference to one. The error does not quote the value.
func secretURL() kind {
	return kind{name: "url", check: func(s string) *Problem {
		if err := remote.Secret(s).ValidateURL(); err != nil {
			return problem("write https://..., file:/path of a file that holds it, or env:NAME", "%v", err)
		}
		return nil
	}}
}

// pageURL is the URL of a page that others get to see. The error does not quote the value, which may have a password.
func pageURL() kind {
	return kind{name: "url", check: func(s string) *Problem {
		u, err := url.Parse(strings.ReplaceAll(s, "{host}", "host"))
		isPage := err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Hostname() != ""
		if s == "" || isPage && u.User == nil && !strings.ContainsAny(s, "?# ") {
			return nil
		}
		return problem("write https://{host}.example.org:8412/", "not the URL of a page, without a user and a query")
	}}
}

// timeSpan is a time with its unit, from low to high. If zeroMeans is not empty, 0 is allowed too, with that meaning.
func timeSpan(low, high time.Duration, zeroMeans string) kind {
	values := fmt.Sprintf("%s to %s", short(low), short(high))
	if zeroMeans != "" {
		values += ", or 0: " + zeroMeans
	}
	return kind{name: "time", values: values, check: func(s string) *Problem {
		d, p := parseDuration(s)
		if p == nil && (d < low || d > high) && (d != 0 || zeroMeans == "") {
			return problem("", "%s is out of range: %s", s, values)
		}
		return p
	}}
}

func parseDuration(s string) (time.Duration, *Problem) {
	d, err := input.ParseDuration(s)
	if err == nil {
		return d, nil
	}
	if _, err := strconv.ParseFloat(s, 64); err == nil {
		return 0, problem(fmt.Sprintf("write %sms or %ss", s, s), "%q lacks a unit", s)
	}
	return 0, problem("units are us, ms, s, m, h and d: 50ms, 1.5s, 4h", "%q is not a duration", s)
}

// short formats a duration without empty units: 4h, not 4h0m0s.
func short(d time.Duration) string {
	s := d.String()
	if d >= time.Minute {
		s = strings.TrimSuffix(s, "0s")
	}
	if d >= time.Hour {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}

// integer is a whole number from low to high. If zeroMeans is not empty, 0 is allowed too, with that meaning.
func integer(low, high int, zeroMeans string) kind {
	values := fmt.Sprintf("%d to %d", low, high)
	if zeroMeans != "" {
		values += ", or 0: " + zeroMeans
	}
	return kind{name: "number", values: values, check: func(s string) *Problem {
		n, err := strconv.Atoi(s)
		switch {
		case err != nil:
			return problem("", "%q is not a whole number (%s)", s, values)
		case (n < low || n > high) && (n != 0 || zeroMeans == ""):
			return problem("", "%d is out of range: %s", n, values)
		}
		return nil
	}}
}

// choice is one of a few words.
func choice(words ...string) kind {
	values := strings.Join(words[:len(words)-1], ", ") + " or " + words[len(words)-1]
	return kind{name: "word", values: values, check: func(s string) *Problem {
		if slices.Contains(words, s) {
			return nil
		}
		return problem(didYouMean(s, words), "%q is not one of %s", s, values)
	}}
}

// endpoints is a list of host:port. Without a host it is all addresses.
func endpoints() kind {
	return kind{name: "addresses", list: true, check: func(s string) *Problem {
		host, port, err := net.SplitHostPort(s)
		if err != nil {
			return problem("write host:port, such as 127.0.0.1:8412, [::1]:8412 or :8412", "%q is not host:port", s)
		}
		if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
			return problem("", "%q: port %q is out of range: 1 to 65535", s, port)
		}
		if strings.ContainsAny(host, " /@") {
			return problem("", "%q: %q is not a host", s, host)
		}
		return nil
	}}
}

// hosts is a list of names and addresses.
func hosts() kind {
	return kind{name: "hosts", list: true, check: func(s string) *Problem {
		if reason, hint := corosync.BadHost(s); reason != "" {
			return problem(hint, "%s", reason)
		}
		return nil
	}}
}

// servers is a list of hosts with or without scheme and port. Package proxmox/api checks the details.
func servers() kind {
	return kind{name: "servers", list: true, check: func(s string) *Problem {
		switch {
		case strings.Contains(s, "@"):
			return problem("write pve1, pve1:8006 or https://pve1:8006; put the token into proxmox.token_file", "user and password are not allowed here")
		case s == "" || strings.Contains(s, " "):
			return problem("write pve1, pve1:8006 or https://pve1:8006", "%q is not a server", s)
		case strings.HasPrefix(s, "http://"):
			return problem("write https://: the token is never sent unencrypted", "%q is not encrypted", s)
		}
		return nil
	}}
}

// fingerprints is a list of SHA-256 sums in hexadecimal, with or without colons.
func fingerprints() kind {
	return kind{name: "fingerprints", list: true, check: func(s string) *Problem {
		b, err := hex.DecodeString(strings.ReplaceAll(s, ":", ""))
		if err != nil || len(b) != sha256.Size {
			return problem("'pvenode cert info' shows it: 32 bytes in hexadecimal, separated by colons", "%q is not a SHA-256 fingerprint", s)
		}
		return nil
	}}
}

// prefixes is a list of networks or single addresses.
func prefixes() kind {
	return kind{name: "networks", list: true, check: func(s string) *Problem {
		_, p := parsePrefix(s)
		return p
	}}
}

func parsePrefix(s string) (netip.Prefix, *Problem) {
	if a, err := netip.ParseAddr(s); err == nil {
		a = a.Unmap()
		return netip.PrefixFrom(a.WithZone(""), a.BitLen()), nil
	}
	p, err := netip.ParsePrefix(s)
	if err != nil {
		return p, problem("write an address or a network, such as 10.1.2.3 or 10.1.0.0/16", "%q is not an address or network", s)
	}
	if p != p.Masked() {
		return p, problem("write "+p.Masked().String(), "%q has host bits set", s)
	}
	return p, nil
}

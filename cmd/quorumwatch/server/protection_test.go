package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestExposure(t *testing.T) {
	const (
		users = "basic_auth_users: {ops: hash}\n"
		tls   = "tls_server_config:\n  cert_file: a.pem\n  key_file: a.key\n"
	)

	for text, want := range map[string]string{
		"":                     "without TLS and without a login",
		"basic_auth_users: {}": "without TLS and without a login",
		users:                  "without TLS",
		tls:                    "without a login",
		users + tls:            "",

		tls + "  client_auth_type: RequireAnyClientCert":       "without a login",
		tls + "  client_auth_type: RequireAndVerifyClientCert": "",
	} {
		file := filepath.Join(t.TempDir(), "web.yml")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		p, err := ReadProtection(file)
		got := p.Exposure([]string{"127.0.0.1:8412", "192.0.2.1:8412"})
		if err != nil || strings.TrimPrefix(got, "the report is served on 192.0.2.1:8412 ") != want {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
		if got := p.Exposure([]string{"localhost:8412", "[::1]:8412"}); got != "" {
			t.Errorf("%q on loopback: got %q", text, got)
		}
	}
}

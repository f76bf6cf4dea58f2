package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
)

func TestPageURL(t *testing.T) {
	file := func(text string) string {
		name := filepath.Join(t.TempDir(), "web.yaml")
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	both := []string{"127.0.0.1:8412", "192.0.2.11:8412"}

	for _, c := range []struct {
		web       config.Web
		onProxmox bool
		want      string
	}{
		{config.Web{Listen: both[:1]}, true, ""},
		{config.Web{Listen: both}, false, ""},
		{config.Web{Listen: both}, true, "https://192.0.2.11:8412/"},
		{config.Web{Listen: []string{":9000"}}, true, "https://pve1:9000/"},
		{config.Web{Listen: []string{"[::]:9000"}}, true, "https://pve1:9000/"},
		{config.Web{Listen: []string{"[2001:db8::1]:9000"}}, true, "https://[2001:db8::1]:9000/"},
		{config.Web{Listen: both, ConfigFile: file("tls_server_config: {cert_file: a.pem}")}, false, "https://192.0.2.11:8412/"},
		{config.Web{Listen: both, ConfigFile: file("basic_auth_users: {}")}, true, "http://192.0.2.11:8412/"},
		{config.Web{Listen: both[:1], URL: "https://proxy.example.org/{host}"}, false, "https://proxy.example.org/pve1/"},
	} {
		if got := pageURL(c.web, "pve1", c.onProxmox); got != c.want {
			t.Errorf("%+v: %q, want %q", c.web, got, c.want)
		}
	}
}

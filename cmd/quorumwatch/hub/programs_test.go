package hub

import (
	"bytes"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/storetest"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// This file runs the programs around a hub on the loopback interface: nginx as its proxy, and Glewlwyd as its identity provider.

const (
	nginx    = "/usr/sbin/nginx"
	glewlwyd = "/usr/bin/glewlwyd"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// freeAddress returns an address on which nothing listens.
func freeAddress(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer l.Close()

	return l.Addr().String()
}

// awaitListener waits until an address accepts connections.
func awaitListener(t *testing.T, address string) {
	t.Helper()

	for end := time.Now().Add(30 * time.Second); ; time.Sleep(20 * time.Millisecond) {
		c, err := net.Dial("tcp", address)
		if err == nil {
			c.Close()
			return
		}
		if time.Now().After(end) {
			t.Fatal(err)
		}
	}
}

// daemon runs a program until the test ends, and waits until it listens.
func daemon(t *testing.T, address, program string, args ...string) {
	var log bytes.Buffer
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stdout, cmd.Stderr = &log, &log
	check(t, cmd.Start())

	t.Cleanup(func() {
		_ = cmd.Wait() // It was killed.
		if t.Failed() {
			t.Logf("%s:\n%s", program, &log)
		}
	})
	awaitListener(t, address)
}

func writeIn(t *testing.T, dir, name, text string) string {
	file := filepath.Join(dir, name)
	check(t, os.WriteFile(file, []byte(text), 0o600))

	return file
}

// pemOf returns a certificate, its key, and the public part of that.
func pemOf(t *testing.T, c tls.Certificate) (cert, key, public string) {
	private := c.PrivateKey.(*rsa.PrivateKey)
	der, err := x509.MarshalPKIXPublicKey(private.Public())
	check(t, err)

	encode := func(kind string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
	}
	return encode("CERTIFICATE", c.Certificate[0]), encode("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(private)), encode("PUBLIC KEY", der)
}

// startProxy runs nginx with the server block of the manual.
func startProxy(t *testing.T, address, hub string, c tls.Certificate) {
	tier.Needs(t, nginx)

	manual, err := os.ReadFile("../../../docs/hub.md")
	check(t, err)

	dir := t.TempDir()
	cert, key, _ := pemOf(t, c)
	server := strings.NewReplacer(
		"listen 443", "listen "+address,
		"127.0.0.1:8413", hub,
		"/etc/ssl/hub/cert.pem", writeIn(t, dir, "cert.pem", cert),
		"/etc/ssl/hub/key.pem", writeIn(t, dir, "key.pem", key),
	).Replace(regexp.MustCompile(`(?ms)^server \{.*?^\}`).FindString(string(manual)))
	if !strings.Contains(server, "listen "+address) || !strings.Contains(server, hub) {
		t.Fatal("docs/hub.md has another configuration of nginx: ", server)
	}

	conf := "daemon off; master_process off; pid nginx.pid; events {}\nhttp {\naccess_log off;\n"
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		conf += kind + "_temp_path " + kind + ";\n"
	}
	daemon(t, address, nginx, "-e", "stderr", "-p", dir, "-c", writeIn(t, dir, "nginx.conf", conf+server+"}\n"))
}

// The hub and a person at the identity provider.
const (
	clientID, clientSecret = "hub", "secret of the hub"
	person                 = "carol"
	personsMail            = "carol@example.org"
)

// startProvider runs Glewlwyd with one person, and returns its issuer. That is at another site than the hub, for a browser.
func startProvider(t *testing.T, hubURL string, c tls.Certificate) string {
	tier.Needs(t, glewlwyd)

	dir, address := t.TempDir(), freeAddress(t)
	_, port, _ := net.SplitHostPort(address)
	home := "http://localhost:" + port
	issuer := home + "/api/oidc"

	tables, err := os.ReadFile("/usr/share/dbconfig-common/data/glewlwyd/install/sqlite3")
	check(t, err)
	database := filepath.Join(dir, "provider.db")
	_, err = storetest.Connect(t, database).Exec("PRAGMA synchronous = OFF;" + string(tables))
	check(t, err)

	pages := t.TempDir()
	writeIn(t, pages, "login.html", providerPage)
	daemon(t, address, glewlwyd, "-c", writeIn(t, dir, "provider.conf", fmt.Sprintf(providerConf, port, home, pages, t.TempDir(), database)))

	jar, _ := cookiejar.New(nil)
	administrator := http.Client{Jar: jar}
	post := func(path string, value map[string]any) {
		body, _ := json.Marshal(value)
		answer, err := administrator.Post(home+"/api/"+path, "application/json", bytes.NewReader(body))
		check(t, err)
		defer answer.Body.Close()

		if text, _ := io.ReadAll(answer.Body); answer.StatusCode != http.StatusOK {
			t.Fatalf("Glewlwyd, %s: %s %s", path, answer.Status, text)
		}
	}

	_, key, public := pemOf(t, c)
	post("auth", map[string]any{"username": "admin", "password": "password"}) // A new database has this account.
	post("mod/plugin/", map[string]any{"module": "oidc", "name": "oidc", "parameters": map[string]any{
		"iss": issuer, "jwt-type": "rsa", "jwt-key-size": "256", "key": key, "cert": public, "jwks-show": true,
		"auth-type-code-enabled": true, "pkce-allowed": true, "pkce-required": true,
		"email-claim": "on-demand", "email-claim-scope": []string{"email"},
	}})
	post("scope/", map[string]any{"name": "email", "password_required": true})
	post("client/", map[string]any{
		"client_id": clientID, "password": clientSecret, "confidential": true, "redirect_uri": []string{hubURL + "/oidc/callback"},
		"authorization_type": []string{"code"}, "token_endpoint_auth_method": []string{"client_secret_basic", "client_secret_post"},
	})
	post("user/", map[string]any{"username": person, "password": password, "email": personsMail, "scope": []string{"openid", "email"}})

	return issuer
}

const providerConf = `port = %s
bind_address = "127.0.0.1"
external_url = %q
api_prefix = "api"
login_url = "login.html"
log_mode = "console"
cookie_secure = 0
static_files_path = "%s/"
static_files_mime_types = ({extension = ".html"; mime_type = "text/html"})
user_middleware_module_path = %q
user_module_path = "/usr/lib/glewlwyd/user"
client_module_path = "/usr/lib/glewlwyd/client"
user_auth_scheme_module_path = "/usr/lib/glewlwyd/scheme"
plugin_module_path = "/usr/lib/glewlwyd/plugin"
database = {type = "sqlite3"; path = %q}
`

// providerPage stands in for Glewlwyd's own page. Its button gives the person's password and consent to the API.
const providerPage = `<!doctype html><link rel="icon" href="data:,"><button>Sign in</button><script>
const send = (method, path, value) => fetch("api/" + path, {method, headers: {"Content-Type": "application/json"}, body: JSON.stringify(value)});
document.querySelector("button").onclick = async () => {
  await send("POST", "auth", {username: "` + person + `", password: "` + password + `"});
  await send("PUT", "auth/grant/` + clientID + `", {scope: "openid email"});
  location = new URLSearchParams(location.search).get("callback_url") + "&g_continue";
};
</script>`

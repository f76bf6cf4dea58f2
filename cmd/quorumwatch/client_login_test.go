package main

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rs/zerolog"
	"golang.org/x/crypto/bcrypt"

	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/server"
)

// onNetwork is a listener on loopback that a server takes for one on the network.
type onNetwork struct{ net.Listener }

func (onNetwork) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1)} }

// guarded starts the agent's own web server, and returns its address.
func guarded(t *testing.T, c server.Config) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	c.Handler = reporting(checkertest.Healthy, 0)
	c.Log = zerolog.Nop()

	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- server.Serve(ctx, onNetwork{l}, c) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})

	return l.Addr().String()
}

// TestLogin reaches both kinds of guarded agent with each way to name a login.
func TestLogin(t *testing.T) {
	const secret = "hunter2"
	const token = "ops@pve!laptop=" + secret

	pveproxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "PVEAPIToken="+token {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	t.Cleanup(pveproxy.Close)

	own := pveproxy.TLS.Certificates[0]
	key, err := x509.MarshalPKCS8PrivateKey(own.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	hash, err := bcrypt.GenerateFromPassword([]byte(secret), bcrypt.MinCost)
	if err != nil {
		t.Fatal(err)
	}

	ca := writeTemp(t, "pve-ssl.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: own.Certificate[0]})))
	keyFile := writeTemp(t, "pve-ssl.key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
	fingerprint := strings.ReplaceAll(fmt.Sprintf("% X", sha256.Sum256(own.Certificate[0])), " ", ":")

	proxy := writeTemp(t, "pveproxy", "TLS_KEY_FILE="+keyFile)
	node := guarded(t, server.Config{Login: server.Login{Dir: filepath.Dir(ca), API: pveproxy.URL, Node: "localhost", Settings: proxy}})

	web := writeTemp(t, "web.yml", fmt.Sprintf("{tls_server_config: {cert_file: %q, key_file: %q}, basic_auth_users: {ops: %q}}", ca, keyFile, hash))
	other := guarded(t, server.Config{WebConfig: web})

	words := strings.NewReplacer(
		"$NODE", node, "$OTHER", other, "$WEB", web, "$CA", ca, "$KEY", keyFile, "$FINGERPRINT", fingerprint,
		"$PLAIN", serving(t, reporting(checkertest.Healthy, 0)),
		"$TOKEN", "file:"+writeTemp(t, "token", "PVEAPIToken="+token+"\n"),
		"$PASSWORD", "file:"+writeTemp(t, "password", secret+"\n"),
		"$CONFIG", writeTemp(t, "laptop.yaml", fmt.Sprintf(`
agent: {ca_file: %q, user: ops, password: %s}
clusters: [{name: atlas, agents: [%q, %q], token: %q}]`, ca, secret, refusing, node, token)),
	)

	for _, c := range []struct {
		line   string // It may begin with variables.
		status int
		want   string
	}{
		{"status --agent $NODE --agent-ca-file $CA --agent-token $TOKEN", 0, "Safe"},
		{"status --agent https://$NODE --agent-fingerprints $FINGERPRINT --agent-token $TOKEN", 0, "Safe"},
		{"status --agent $OTHER --agent-ca-file $CA --agent-user ops --agent-password $PASSWORD", 0, "Safe"},
		{"status --agent https://ops:hunter2@$OTHER --agent-ca-file $CA", 0, "Safe"},
		{"QUORUMWATCH_AGENT_CA_FILE=$CA QUORUMWATCH_AGENT_TOKEN=" + token + " status --agent $NODE", 0, "Safe"},
		{"QUORUMWATCH_AGENT_TOKEN=" + token + " status --config $CONFIG --agent https://$NODE", 0, "Safe"},
		{"QUORUMWATCH_CONFIG=$CONFIG status --agent $NODE --agent $OTHER", 0, "All 2 clusters are safe"},
		{"QUORUMWATCH_CONFIG=$CONFIG QUORUMWATCH_WEB_LISTEN=$OTHER QUORUMWATCH_WEB_CONFIG_FILE=$WEB QUORUMWATCH_CLUSTERS=[] status", 0, "Safe"},
		{"QUORUMWATCH_AGENT_TOKEN=file:/nowhere QUORUMWATCH_WEB_LISTEN=$PLAIN status", 0, "Safe"},
		{"config show --config $CONFIG", 0, "agent.password"},

		{"status --agent $NODE --agent-token $TOKEN", 2, "--agent-fingerprints " + fingerprint},
		{"status --agent $NODE --agent-fingerprints " + strings.Repeat("00", 32), 2, "a different fingerprint"},
		{"status --agent $NODE --agent-ca-file $KEY", 2, "no certificate in PEM format"},
		{"status --agent $NODE --agent-ca-file $CA", 2, "hint: use --agent-token"},
		{"status --agent http://$NODE", 2, "the server uses TLS"},
		{"status --agent atlas --config $CONFIG --agent-token $PASSWORD --agent $OTHER --json", 2, "the login is refused"},
		{"status --agent $NODE --agent-ca-file $CA --agent-token file:/nowhere", 2, "the token cannot be read"},
		{"status --agent $OTHER --agent-ca-file $CA --agent-user ops", 2, "both a user and a password"},
		{"status --agent https://root:hunter2@$OTHER --agent-ca-file $CA", 2, "401"},
		{"status --agent ftp://root:hunter2@$OTHER", 2, "not HOST"},
		{"status --agent $NODE --agent-token " + token, 2, "must name a file or an environment variable"},
	} {
		args := strings.Fields(words.Replace(c.line))
		var out strings.Builder
		p := &process{out: &out, err: &out}

		for strings.HasPrefix(args[0], "QUORUMWATCH_") {
			p.environ = append(p.environ, args[0])
			args = args[1:]
		}
		if args[0] == "status" {
			args = append(args, patient)
		}

		status := run(t.Context(), args, p)
		if status != c.status || !strings.Contains(out.String(), c.want) || strings.Contains(out.String(), secret) {
			t.Errorf("%s: status %d; want %d and %q, and no secret in\n%s", c.line, status, c.status, c.want, &out)
		}
	}
}

// TestAgentWithBrokenConfiguration checks that a named agent is asked although the configuration cannot be used.
func TestAgentWithBrokenConfiguration(t *testing.T) {
	var out, errs strings.Builder
	p := &process{out: &out, err: &errs, environ: []string{"QUORUMWATCH_CONFIG=" + writeTemp(t, "broken.yaml", "probes: 1")}}

	status := run(t.Context(), []string{"status", patient, "--agent", serving(t, reporting(checkertest.Healthy, 0))}, p)
	if status != 0 || !strings.Contains(errs.String(), "continues without this configuration") {
		t.Errorf("status %d\n%s%s", status, &out, &errs)
	}
}

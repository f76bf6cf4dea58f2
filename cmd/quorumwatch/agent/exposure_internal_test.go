package agent

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/judge"
)

// TestExposure follows a web configuration that gets users and a certificate while the agent runs.
func TestExposure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "web.yml")
		write := func(text string) {
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		write("")

		var log bytes.Buffer
		a := New(Config{Hosts: []string{"192.0.2.2"}, Listen: []string{"192.0.2.1:8412"}, WebConfig: file, Log: zerolog.New(&log)})

		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		for _, task := range a.tasks {
			if task.name == "exposure" {
				go func() { _ = task.run(ctx) }()
			}
		}

		check := func(want string) {
			t.Helper()
			time.Sleep(2*recheck + time.Second)
			synctest.Wait()

			_, r := judge.Step(judge.State{}, a.judge.input(time.Now(), noCorosync{}.Status(), nil))
			for _, f := range r.Findings {
				if f.Code == checker.CodeWebOpen && strings.HasSuffix(f.Title.String(), want) && strings.Count(log.String(), want+`"`) == 1 {
					return
				}
			}
			t.Errorf("want one warning and a finding %q:\n%s%v", want, &log, r.Findings)
		}

		check("without TLS and without a login")
		write("basic_auth_users: {ops: hash}\ntls_server_config: {cert_file: a.pem}")
		check("without TLS")
	})
}

package hub

import (
	"bytes"
	"context"
	"encoding/json"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestKill kills a hub at random moments while it receives reports, and checks that every report that it acknowledged is there.
func TestKill(t *testing.T) {
	if database := os.Getenv("HUB_DATABASE"); database != "" {
		serveForever(database)
	}
	rounds := tier.Pick(t, 2, 20, 20)
	database := filepath.Join(t.TempDir(), "hub.db")
	w := newWorld(t, database)
	key, text := w.issue("owner", store.Uploads, store.Private, 0), document(t, "prod", "192.0.2.1")
	known := map[string]bool{}
	for range rounds {
		for _, id := range killDuring(t, database, key, text) {
			known[id] = true
		}
	}
	for id := range known {
		if got, err := w.db.Document(t.Context(), store.ParseID(id)); err != nil || !bytes.Equal(got, text) {
			t.Errorf("acknowledged report %s: %v", id, err)
		}
	}
	t.Logf("%d reports were acknowledged before %d kills", len(known), rounds)
	if len(known) < rounds {
		t.Error("too few reports")
	}
}

// killDuring starts a hub, uploads reports from several clients, kills the hub, and returns the acknowledged reports.
func killDuring(t *testing.T, database, key string, text []byte) (acknowledged []string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestKill$")
	cmd.Env = append(os.Environ(), "HUB_DATABASE="+database)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var started struct{ Address string }
	if err := json.NewDecoder(out).Decode(&started); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ids := make(chan string, 1)
	var clients sync.WaitGroup
	for range 4 {
		clients.Go(func() {
			for ctx.Err() == nil {
				if id := send(ctx, "http://"+started.Address, key, text); id != "" {
					ids <- id
				}
			}
		})
	}
	go func() { clients.Wait(); close(ids) }()
	most := 1 + rand.IntN(10)
	for id := range ids {
		if acknowledged = append(acknowledged, id); len(acknowledged) == most {
			time.Sleep(time.Duration(rand.IntN(20)) * time.Millisecond) // into the next uploads
			_ = cmd.Process.Kill()
			stop()
		}
	}
	_ = cmd.Wait()
	return acknowledged
}

// send uploads a report and returns its ID; "" if it was not acknowledged.
func send(ctx context.Context, url, key string, text []byte) string {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url+"/api/v1/reports", bytes.NewReader(text))
	if err != nil {
		return ""
	}
	r.Header.Set("Authorization", "Bearer "+key)
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	var answer struct{ ID string }
	if response.StatusCode != http.StatusCreated || json.NewDecoder(response.Body).Decode(&answer) != nil {
		return ""
	}
	return answer.ID
}

// serveForever runs a hub, whose first log message has its address.
func serveForever(database string) {
	db, err := store.Open(context.Background(), database)
	if err == nil {
		s := Server{Store: db, URL: "http://127.0.0.1", Limits: store.Limits{PerHour: 1 << 30, Megabytes: 1 << 30}, Log: zerolog.New(os.Stdout), Listen: "127.0.0.1:0", Keep: time.Hour}
		err = s.Run(context.Background())
	}
	panic(err)
}

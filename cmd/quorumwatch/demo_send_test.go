package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestDemoSends checks that only a receiver that the user names gets the messages of the demo.
func TestDemoSends(t *testing.T) {
	tier.Nightly(t)

	got := make(chan string, 100)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // A missing text fails the test.
		got <- r.URL.Path + " " + string(body)
	}))
	defer server.Close()

	config := writeTemp(t, "my.yaml", "alerts: {receivers: [{type: webhook, name: phone, url: "+server.URL+"/phone}, {type: webhook, url: "+server.URL+"/other}]}")
	if status, _, errs := runCommand(t, "demo", "--config", config, "--send", "pager"); status == 0 || !strings.Contains(errs, `no receiver named "pager"`) {
		t.Errorf("status %d: %s", status, errs)
	}

	runCommand(t, "demo", "--config", config, "--send", "phone", "--plain", "--listen", "", "--for", "135s")
	close(got)

	paged := false
	for request := range got {
		if paged = paged || strings.Contains(request, "[critical] demo: "); !strings.HasPrefix(request, "/phone ") {
			t.Errorf("another receiver has got %s", request)
		}
	}
	if !paged {
		t.Error("no page")
	}
}

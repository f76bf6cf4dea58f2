package main

import (
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/alertstest"
	"github.com/quorumwatch/quorumwatch/alerts/pve"
)

// TestProxmoxDetails: Proxmox VE gets addresses and names of guests only if the configuration says so.
func TestProxmoxDetails(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "s")
	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	requests := make(chan string, 1)
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			request, _ := io.ReadAll(conn)
			requests <- string(request)
			_, _ = io.WriteString(conn, `{"delivered": ["chat"]}`) // The client reports a failure.
			conn.Close()
		}
	}()

	note := alertstest.Firing()
	note.Incident.Reason = "the loss begins at hop 1, 10.10.0.13"

	for text, full := range map[string]bool{"": false, "alerts: {proxmox_details: full}": true} {
		c, err := (&process{configFile: writeTemp(t, "own.yaml", text)}).config(nil)
		if err != nil {
			t.Fatal(err)
		}

		receipt, err := alerts.Deliver(t.Context(), pve.New(socket, c.Alerts.ProxmoxFull), note)
		if err != nil || receipt.Detail != "delivered to chat" {
			t.Fatalf("%+v, %v", receipt, err)
		}

		request := <-requests
		if strings.Contains(request, "10.10.0.13") != full || strings.Contains(request, "Guests: db") != full {
			t.Errorf("with %q: %s", text, request)
		}
	}
}

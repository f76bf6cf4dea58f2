package hub

import (
	"crypto/tls"
	"encoding/binary"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"testing"
	"time"

	"github.com/oschwald/maxminddb-golang/v2"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
)

// TestURLWithTLS: a hub with a certificate announces an address that works.
func TestURLWithTLS(t *testing.T) {
	lender := httptest.NewTLSServer(nil) // of a certificate, and of a client that trusts it
	defer lender.Close()

	w := newWorld(t, filepath.Join(t.TempDir(), "hub.db"))
	address := freeAddress(t)
	runServer(t, &Server{Store: w.db, Listen: address, TLS: &tls.Config{Certificates: lender.TLS.Certificates}, Keep: time.Hour})

	r, err := http.NewRequest("GET", "https://"+address, nil)
	check(t, err)
	r.Header.Set("Authorization", "Bearer "+w.issue("owner", store.Reads, "", 0))
	answer, err := lender.Client().Do(r)
	check(t, err)
	defer answer.Body.Close()

	page, err := io.ReadAll(answer.Body)
	check(t, err)
	w.wantIn(string(page), "--publish https://"+address)
}

// TestLookup finds AS numbers in a database with one record, for half of all addresses.
func TestLookup(t *testing.T) {
	text := func(s string) string {
		if len(s) < 29 {
			return string(rune(0x40+len(s))) + s
		}
		return "\x5d" + string(rune(len(s)-29)) + s
	}
	number := func(n uint16) string { return string(binary.BigEndian.AppendUint16([]byte{0xa2}, n)) }
	file := "\x00\x00\x11" + "\x00\x00\x01" + // the only node: addresses that begin with a 0 bit have the first record, others none
		string(make([]byte, 16)) +
		"\xe1" + text("autonomous_system_number") + "\xc4\x00\x00\xfb\xf4" +
		"\xab\xcd\xefMaxMind.com" +
		"\xe9" + text("binary_format_major_version") + number(2) + text("binary_format_minor_version") + number(0) + text("build_epoch") + "\x01\x02\x01" +
		text("database_type") + text("ASN") + text("description") + "\xe0" + text("ip_version") + number(6) + text("languages") + "\x00\x04" +
		text("node_count") + number(1) + text("record_size") + number(24)
	db, err := maxminddb.OpenBytes([]byte(file))
	if err != nil {
		t.Fatal(err)
	}
	for address, want := range map[string]uint32{"192.0.2.1": 64500, "2001:db8::1": 64500, "fd00::1": 0} {
		if got := lookup(db)(netip.MustParseAddr(address)); got != want {
			t.Errorf("%s: %d, want %d", address, got, want)
		}
	}
}

package slowfault_test

import (
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/testing/slowfault"
)

const pings = `PING 192.0.2.2 (192.0.2.2) 56(84) bytes of data.
[1700000000.020000] 64 bytes from 192.0.2.2: icmp_seq=1 ttl=63 time=20.0 ms
[1700000000.160000] 64 bytes from 192.0.2.2: icmp_seq=2 ttl=63 time=60.0 ms
[1700000000.320000] 64 bytes from 192.0.2.2: icmp_seq=4 ttl=63 time=20.0 ms
`

func TestFromPing(t *testing.T) {
	line, err := slowfault.FromPing("pings", []byte(pings), time.Hour)
	if err != nil {
		t.Fatal(err)
	}

	for k, want := range []slowfault.State{{}, {Delay: 20 * time.Millisecond}, {Loss: 1}, {}, {}, {Delay: 20 * time.Millisecond}} {
		if at := time.Duration(k)*100*time.Millisecond + time.Millisecond; line.At(at) != want {
			t.Errorf("at %v: %+v, want %+v", at, line.At(at), want)
		}
	}
}

func FuzzFromPing(f *testing.F) {
	f.Add(pings)
	f.Add("64 bytes from 192.0.2.2: icmp_seq=1 ttl=63 time=20.0 ms")

	f.Fuzz(func(t *testing.T, output string) {
		if line, err := slowfault.FromPing("pings", []byte(output), time.Hour); err == nil && line.At(time.Minute).Delay < 0 {
			t.Error("a packet arrives before it is sent")
		}
	})
}

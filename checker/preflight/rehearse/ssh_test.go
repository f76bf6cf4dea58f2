package rehearse

import (
	"net/netip"
	"testing"
)

func FuzzOnlyAddress(f *testing.F) {
	const line = `5: vmbr1    inet 10.1.2.7/24 scope global vmbr1\       valid_lft forever preferred_lft forever` + "\n"
	network := netip.MustParsePrefix("10.1.2.0/24")

	if a, err := onlyAddress("Welcome to pve1\n"+line+line, network); err != nil || a.String() != "10.1.2.7" {
		f.Errorf("%v, %v", a, err)
	}
	for _, listing := range []string{"", line + "6: eno1 inet 10.1.2.8/24\n", "6: eno1 inet 10.1.3.8/24\n"} {
		if a, err := onlyAddress(listing, network); err == nil {
			f.Errorf("%q gives %v", listing, a)
		}
	}

	f.Add(line)
	f.Fuzz(func(t *testing.T, listing string) {
		if a, err := onlyAddress(listing, network); err == nil && !network.Contains(a) {
			t.Errorf("%v is outside of the network", a)
		}
	})
}

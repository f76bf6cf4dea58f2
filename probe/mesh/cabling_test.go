package mesh

import (
	"reflect"
	"strings"
	"testing"
)

func cabled() Cabling {
	return Cabling{
		Known: true, UnknownLinks: 4, DeviceKnown: true, DeviceLinks: 2,
		Ports:    []Part{{Name: "eno1+eno2", Links: 3}},
		Switches: []Part{{ID: 0xfedcba98, Name: "sw1", Links: 3}},
		Faults:   []PortFault{{Port: "eno2", Bond: "bond0", Links: 3, Kind: 1, Working: 1}, {Port: "eno1", Kind: 4, Speed: 100, Usual: 25000}},
		Users:    Users{Known: true, StorageKnown: true, Guests: 1, Storage: 2, Switch: 3},
	}
}

func TestCablingAndDisk(t *testing.T) {
	want := sample(2, 2, 1)
	want.Cabling, want.Disk = cabled(), Disk{Fault: 1, Free: 1 << 33}
	data := Encode(nil, want)

	got, err := Decode(data)
	if err != nil || !reflect.DeepEqual(got.Cabling, want.Cabling) || got.Disk != want.Disk {
		t.Errorf("got %+v and %+v: %v", got.Cabling, got.Disk, err)
	}
	if paths, err := (version4{data}).paths(); err != nil || len(paths) != len(want.Paths) {
		t.Errorf("an older reader finds %d paths: %v", len(paths), err)
	}

	want.Cabling.Switches[0].Name = "sw\x1b\xff" + strings.Repeat("é", 99)
	if got, err = Decode(Encode(nil, want)); err != nil || !strings.HasPrefix(got.Cabling.Switches[0].Name, "swé") {
		t.Errorf("a bad name gives %+v: %v", got.Cabling, err)
	}
}

// TestCablingWithoutUsers: that of an older agent ends before them.
func TestCablingWithoutUsers(t *testing.T) {
	data := new(cabled()).encode()

	d := decoder{data: data[:len(data)-4]}
	if got := d.cabling(); d.short || got.Users != (Users{}) || len(got.Faults) != 2 {
		t.Errorf("got %+v", got)
	}
}

// TestCablingInFullView: notices cannot keep the cabling out for ever, nor a fault for a moment.
func TestCablingInFullView(t *testing.T) {
	v := PeerStatus{Node: 1, Cabling: cabled()}
	for range maxNotices {
		v.Notices = append(v.Notices, Notice{Incident: strings.Repeat("k", 30)})
	}

	sent := func() (n int) {
		for v.Sequence = range 10 {
			if got, _ := Decode(Encode(nil, v)); got.Cabling.Known {
				n++
			}
		}

		return n
	}

	if n := sent(); n != 10 {
		t.Errorf("%d of 10 views have the faults", n)
	}
	if v.Cabling.Faults = nil; sent() != 2 {
		t.Errorf("%d of 10 views have a sound cabling", sent())
	}
}

func FuzzCabling(f *testing.F) {
	f.Add(new(cabled()).encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		d := decoder{data: data}
		c := d.cabling()
		if d.short || d.invalid {
			return
		}

		if again := (&decoder{data: c.encode()}).cabling(); !reflect.DeepEqual(again, c) {
			t.Errorf("%+v became %+v", c, again)
		}
	})
}

package pmxcfs

import (
	"maps"
	"strings"
	"testing"
	"testing/fstest"
)

func TestLocations(t *testing.T) {
	const (
		members = `{"nodename": "a", "cluster": {"name": "c", "quorate": 1}, "nodelist": {"a": {"id": 1}, "b": {"id": 2}, "c": {"id": 3}}}`
		graz    = "location: latitude=47.07,longitude=15.44,name=Graz Ost\n"
		linz    = "#a note\nwakeonlan: 02:00:00:00:00:01\nlocation: name=Linz,latitude=48.3,longitude=14.29\n"
		zurich  = "location: latitude=47.4,longitude=8.5,name=Z"
		unnamed = "location: latitude=48.3,longitude=-14.29\n"
	)

	for name, test := range map[string]struct {
		datacenter, a, b, c string
		want                map[string]string
	}{
		"none":               {},
		"only the default":   {datacenter: graz},
		"one has none":       {a: graz, b: linz},
		"each has its own":   {"", graz, graz, linz, map[string]string{"a": "Graz Ost", "b": "Graz Ost", "c": "Linz"}},
		"one overrides":      {graz, "", "", unnamed, map[string]string{"a": "Graz Ost", "b": "Graz Ost", "c": "48.3/-14.29"}},
		"two encodings":      {"", zurich + "\xfcrich\n", zurich + "ürich\n", linz, map[string]string{"a": "Zürich", "b": "Zürich", "c": "Linz"}},
		"more than the most": {a: graz, b: linz, c: unnamed},
	} {
		files := fstest.MapFS{}
		for file, text := range map[string]string{
			".members": members, "datacenter.cfg": test.datacenter, "nodes/a/config": test.a, "nodes/b/config": test.b, "nodes/c/config": test.c,
		} {
			if text != "" {
				files["etc/pve/"+file] = &fstest.MapFile{Data: []byte(text)}
			}
		}

		locations := New(files).Read(t.Context()).Locations
		if got := locations.Sites(2); locations == nil || !maps.Equal(got, test.want) {
			t.Errorf("%s: %v from %v", name, got, locations)
		}
	}
}

func FuzzLocation(f *testing.F) {
	f.Add("location: latitude=47.07,longitude=15.44,name=Graz\n")

	f.Fuzz(func(t *testing.T, text string) {
		if name := parseLocation(text); strings.ContainsAny(name, "\n\r\x1b") {
			t.Errorf("%q", name)
		}
	})
}

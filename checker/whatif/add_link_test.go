package whatif

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/internal/testing/conftext"
)

const newAddresses = "n1=10.9.0.1,n2=10.9.0.2,n3=10.9.0.3"

func threeNodes(t testing.TB, change func(*conftext.Conf)) Cluster {
	file := conftext.Conf{Totem: "cluster_name: c;config_version: 4;ip_version: ipv4-6;secauth: on", Nodes: conftext.Numbered(3), Links: 1, Interfaces: true}
	change(&file)

	c, err := ReadCluster("corosync.conf", file.Bytes(), nil, "")
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// TestAddLink: the new link takes no traffic unless the user asks for that, and only then HA is disarmed. The rollback restores every key.
func TestAddLink(t *testing.T) {
	for name, c := range map[string]struct {
		file            func(*conftext.Conf)
		set             []string
		link, preferred int
		disarms         bool
	}{
		"as pvecm writes it":  {file: func(*conftext.Conf) {}, link: 1},
		"without sections":    {file: func(f *conftext.Conf) { f.Interfaces = false }, link: 1},
		"a third link":        {file: func(f *conftext.Conf) { f.Links = 2 }, link: 2},
		"link 0 is not there": {file: func(f *conftext.Conf) { f.FirstLink = 1 }, link: 2, preferred: 1},
		"link 0 has priority 0": {link: 1, file: func(f *conftext.Conf) {
			f.Interfaces, f.Totem = false, f.Totem+";interface {;linknumber: 0;knet_link_priority: 0;}"
		}},
		"a higher priority": {file: func(*conftext.Conf) {}, set: []string{"totem.interface.1.knet_link_priority=9"}, link: 1, preferred: 1, disarms: true},
		"link_mode active":  {file: func(f *conftext.Conf) { f.Totem += ";link_mode: active" }, link: 1, disarms: true},
	} {
		before, change := threeNodes(t, c.file), Changes{AddLink: []string{newAddresses}, Set: c.set}
		after, err := before.With(change)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		if after.Conf.Nodes[2].Addrs[c.link] != "10.9.0.3" || after.Preferred().Number != c.preferred || len(after.Conf.Warnings) > len(before.Conf.Warnings) {
			t.Errorf("%s: link %d is preferred, with the warnings %v:\n%s", name, after.Preferred().Number, after.Conf.Warnings, after.Text)
		}
		if sections := strings.Count(string(after.Text), "linknumber"); sections != len(after.Links) {
			t.Errorf("%s: %d link numbers:\n%s", name, sections, after.Text)
		}

		p := (&judge{Cluster: before, HAVersion: "5.2.0"}).newLink(&after, change).request()
		if disarms := len(commandsOf(*p, "disarm-ha")) > 0; disarms != c.disarms {
			t.Errorf("%s: the steps are %q", name, p.Steps)
		}

		var back Changes
		words := strings.Fields(strings.Join(commandsOf(Proposal{Steps: p.Request.WayBack}, "print-conf"), " "))
		for i, word := range words {
			if word == "--set" {
				back.Set = append(back.Set, words[i+1])
			}
		}
		restored, err := after.With(back)
		if err != nil || len(keyChanges(&before, &restored)) > 0 || len(restored.Conf.Warnings) > len(before.Conf.Warnings) {
			t.Errorf("%s: the rollback %q gives %v:\n%s", name, back.Set, err, restored.Text)
		}
	}
}

func TestAddLinkRefuses(t *testing.T) {
	c := threeNodes(t, func(*conftext.Conf) {})

	for flag, want := range map[string]string{
		"NODE=ADDRESS,...":                    `"ADDRESS" is not an IP address`,
		"n1=10.9.0.1/24":                      "is not an IP address",
		"n1=10.9.0.1,n2=10.9.0.2":             "there is none for n3",
		"n1=10.9.0.1,n4=10.9.0.2":             `no node is named "n4"`,
		"n1=10.9.0.1,n1=10.9.0.2":             "n1 has two addresses",
		"n1=10.9.0.1,n2=::ffff:10.9.0.1":      "n1 and n2 have the same address",
		"n1=10.9.0.1,n2=fd00::2":              "cannot mix IPv4 and IPv6",
		"n1=127.0.0.1":                        "a loopback",
		"n1=10.0.0.2,n2=10.9.0.2,n3=10.9.0.3": "already the address of n2 on link 0",
	} {
		if _, err := c.With(Changes{AddLink: []string{flag}}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", flag, err, want)
		}
	}

	for edit, want := range map[string]string{
		"totem.interface.1.linknumber=1":         "the cluster has no link 1",
		"totem.interface.1.knet_link_priority=5": "the cluster has no link 1",
		"totem.interface.0.linknumber=1":         "can only be",
	} {
		_, err := c.With(Changes{Set: []string{edit}})
		if e, ok := err.(*corosync.EditError); !ok || !strings.Contains(e.Reason, want) || !strings.Contains(e.Hint, "--add-link") {
			t.Errorf("%s: %#v, want %q", edit, err, want)
		}
	}

	byHand := []string{"totem.interface.1.linknumber=1", "nodelist.node.0.ring1_addr=10.9.0.1", "nodelist.node.1.ring1_addr=10.9.0.2", "nodelist.node.2.ring1_addr=10.9.0.3"}
	set, err := c.With(Changes{Set: byHand})
	if added, _ := c.With(Changes{AddLink: []string{newAddresses}}); err != nil || string(set.Text) != string(added.Text) {
		t.Errorf("%v:\n%s", err, set.Text)
	}
}

// FuzzAddLink: any value of --add-link is refused, or adds one link with a different address for each node.
func FuzzAddLink(f *testing.F) {
	f.Add(newAddresses)
	f.Add("1=fd00::1 2=fd00::2 10.0.0.3=fd00::3")
	c := threeNodes(f, func(*conftext.Conf) {})

	f.Fuzz(func(t *testing.T, flag string) {
		after, err := c.With(Changes{AddLink: []string{flag}})
		if err != nil {
			return
		}

		addrs := map[string]bool{}
		for _, n := range after.Conf.Nodes {
			addrs[n.Addrs[0]], addrs[n.Addrs[1]] = true, true
		}
		if len(addrs) != 6 || len(keyChanges(&c, &after)) != 3 {
			t.Errorf("%q gives %q:\n%s", flag, slices.Sorted(maps.Keys(addrs)), after.Text)
		}
	})
}

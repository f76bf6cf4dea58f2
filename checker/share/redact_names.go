package share

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/internal/base/lazyregexp"
)

// Kinds of names. Their placeholders begin with these.
const (
	hostName    = "host-"
	siteName    = "s" // Pages have "site" before it.
	clusterName = "cluster-"
	guestName   = "guest-"
)

// name is something that Redact replaces.
type name struct {
	kind, text, placeholder string
	common                  bool // It is also a word that the product writes, such as "storage".
}

// names has the longest name first, so that a name inside another one does not break it up.
type names []name

// names returns the names in the document.
func (d *Document) names() (all names) {
	r := explain.NewRedactor()
	add := func(kind, text string) {
		if _, err := netip.ParseAddr(text); err == nil {
			return
		}

		whole := text
		if kind == hostName { // Texts have it with and without its domain.
			text, _, _ = strings.Cut(text, ".")
		}

		number := len(text) <= 3 && !strings.ContainsFunc(text, unicode.IsLetter)
		switch common := r.Common(text); {
		case !number && (!common || len(text) > 2):
			all = append(all, name{kind: kind, text: text, placeholder: r.Word(kind, text), common: common})
		case whole != text: // A name such as "q" tells nothing, but its domain does.
			all = append(all, name{kind: kind, text: whole, placeholder: r.Word(kind, whole)})
		}
	}

	report := d.Report
	for _, n := range report.Cluster.Nodes {
		add(hostName, n.Name)
		add(siteName, n.Site)
	}
	for _, s := range report.Cluster.Sites {
		add(siteName, s.Name)
	}
	add(clusterName, d.Cluster())

	// Proxmox VE and votequorum may know nodes that the nodelist has under another name, or no longer has.
	add(hostName, report.Node.Name)
	for _, n := range report.Cluster.Nodes {
		for _, address := range n.Addresses {
			add(hostName, address)
		}
	}
	for _, member := range report.Quorum.Votes {
		if member.ID != 0 {
			add(hostName, member.Name)
		}
	}
	if report.HA != nil {
		for _, n := range report.HA.Nodes {
			add(hostName, n.Name)
		}
	}
	if report.Device != nil {
		add(hostName, report.Device.Host)
	}
	if s := report.Standing; s != nil && s.Ceph != nil {
		for _, m := range s.Ceph.Monitors {
			add(hostName, m.Name)
		}
	}

	for _, i := range slices.Concat(report.Incidents, report.Noted, report.Past) {
		for _, r := range i.Resets {
			add(hostName, r.Name)
			for _, guest := range r.Names {
				add(guestName, guest)
			}
			for _, moved := range r.Restarted {
				add(guestName, moved.Guest)
			}
		}
	}
	if o := report.Outcome; o != nil && o.ResetCost != nil {
		for _, guest := range o.ResetCost.Names {
			add(guestName, guest)
		}
	}

	for line := range strings.Lines(d.Config) {
		key, value, _ := strings.Cut(line, ":")
		value, _, _ = strings.Cut(value, "#")
		if kind := kindOfKey(key); kind != "" {
			add(kind, strings.TrimSpace(value))
		}
	}

	// An incident may be about a node, a site or a device that the cluster no longer has.
	for _, i := range slices.Concat(report.Incidents, report.Noted, report.Past) {
		where := i.Fault.Where
		for _, n := range slices.Concat(where.Nodes, where.Across) {
			add(hostName, n.Name)
		}
		for _, site := range where.Sites {
			add(siteName, site)
		}
		add(hostName, where.Address)
	}

	slices.SortStableFunc(all, func(a, b name) int { return cmp.Compare(len(b.text), len(a.text)) })
	return all
}

// kindOfKey returns the kind of name that a key of corosync.conf has as its value, or "".
func kindOfKey(key string) string {
	switch key = strings.TrimSpace(key); {
	case key == "cluster_name":
		return clusterName
	case key == "name", key == "host", strings.HasSuffix(key, "addr"):
		return hostName
	}
	return ""
}

// inConfig replaces the names in the values of a corosync.conf.
func (all names) inConfig(config string) string {
	var b strings.Builder
	for line := range strings.Lines(config) {
		key, value, ok := strings.Cut(line, ":")
		if ok {
			isName := kindOfKey(key) != ""
			line = key + ":" + all.replace(value, func(n name) bool { return isName || !n.common })
		}
		b.WriteString(line)
	}
	return b.String()
}

// inField replaces the names in the text of a field of the document.
func (all names) inField(field, text string) string {
	switch field {
	case "Code", "Runbook", "State", "Kind", "Mode", "Basis", "Provider", "Algorithm", "Flags", "Action", "Avoid": // These have fixed words.
		return text
	}

	return all.replace(text, func(n name) bool {
		switch {
		case !n.common:
			return true
		case n.kind == clusterName: // Sentences do not name the cluster, and many are called "pve" or "cluster".
			return field == "Name" && text == n.text
		default:
			return field != "Why" && (field != "Advice" || !general(text))
		}
	})
}

// general reports whether an advice is the same for every cluster.
func general(advice string) bool {
	return slices.ContainsFunc(checker.Catalogue(), func(e checker.Entry) bool { return e.Advice == advice })
}

// domain matches the domain after a host name.
var domain = lazyregexp.New(`^(\.[\pL\pN_-]+)+`)

// revision matches the end of a version of Proxmox VE's packages, in which "pve1" is not the node.
var revision = lazyregexp.New(`^\d+(\.\d+){1,2}-pve\d+\b`)

// replace replaces each wanted name where it stands as a word of its own.
func (all names) replace(text string, wanted func(name) bool) string {
	var b strings.Builder
	inWord := false

	for text != "" {
		if !inWord {
			if version := revision.FindString(text); version != "" {
				b.WriteString(version)
				text = text[len(version):]
				continue
			}
			if i := slices.IndexFunc(all, func(n name) bool { return n.begins(text) && wanted(n) }); i >= 0 {
				b.WriteString(all[i].placeholder)
				text = text[len(all[i].text):]
				if all[i].kind == hostName {
					text = text[len(domain.FindString(text)):]
				}
				continue
			}
		}

		c, size := utf8.DecodeRuneInString(text)
		b.WriteString(text[:size])
		text = text[size:]
		inWord = partOfWord(c)
	}

	return b.String()
}

// begins reports whether the name is the first word of a text. Case counts only for short names and common words.
func (n name) begins(text string) bool {
	if len(text) < len(n.text) {
		return false
	}

	start := text[:len(n.text)]
	next, _ := utf8.DecodeRuneInString(text[len(start):])
	anyCase := !n.common && len(n.text) > 3

	return (start == n.text || anyCase && strings.EqualFold(start, n.text)) && !partOfWord(next)
}

func partOfWord(c rune) bool { return unicode.IsLetter(c) || unicode.IsDigit(c) }

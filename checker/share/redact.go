package share

import (
	"net/netip"
	"reflect"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/checker/units"
)

// Redact replaces the names of nodes, sites, guests and the cluster, and all addresses, consistently. It removes free text from people
// and other programs: comments, reasons, answers of receivers and names of routers.
func (d *Document) Redact() {
	r := explain.NewRedactor()
	var odd []string // names that are more than one word, with their replacements
	name := func(kind, old string) {
		switch short, _, _ := strings.Cut(old, "."); {
		case old == "" || r.Common(old):
		case strings.ContainsAny(old, " _/,()'\""):
			odd = append(odd, old, r.Word(kind, old))
		default:
			r.Word(kind, short)
		}
	}
	for _, n := range d.Report.Cluster.Nodes {
		name("host-", n.Name)
		name("s", n.Site) // pages have "site" before it
	}
	name("cluster-", d.Cluster())
	if o := d.Report.Outcome; o != nil && o.ResetCost != nil {
		for _, guest := range o.ResetCost.Names {
			name("guest-", guest)
		}
	}
	d.removeFreeText()
	for line := range strings.Lines(d.Config) { // the quorum device, and ring addresses
		if key, value, _ := strings.Cut(strings.TrimSpace(line), ":"); key == "host" || strings.HasSuffix(key, "_addr") {
			if _, err := netip.ParseAddr(strings.TrimSpace(value)); err != nil {
				name("host-", strings.TrimSpace(value))
			}
		}
	}
	count := [2]int{} // addresses of each family
	address := func(a netip.Addr) netip.Addr {
		if !a.IsValid() {
			return a
		}
		key := a.WithZone("").String()
		if known, err := netip.ParseAddr(r.Text(key)); err == nil && known.String() != key {
			return known
		}
		family, base := 0, netip.MustParseAddr("198.18.0.0") // reserved for tests and documentation
		if a.Is6() {
			family, base = 1, netip.MustParseAddr("2001:db8::")
		}
		count[family]++
		raw := base.AsSlice()
		raw[len(raw)-2] += byte(count[family] >> 8)
		raw[len(raw)-1] = byte(count[family])
		out, _ := netip.AddrFromSlice(raw)
		r.Set(key, out.String())
		return out
	}
	edit(reflect.ValueOf(d), func(text string) string {
		if a, err := netip.ParseAddr(text); err == nil {
			return address(a).String()
		}
		return text
	}, address)
	others := strings.NewReplacer(odd...)
	edit(reflect.ValueOf(d), func(text string) string { return r.Text(others.Replace(text)) }, func(a netip.Addr) netip.Addr { return a })
}

// removeFreeText removes text that people or other programs have written.
func (d *Document) removeFreeText() {
	if s := d.Report.Silence; s != nil {
		s.Reason = ""
	}
	for i := range d.Report.Incidents {
		d.Report.Incidents[i].Muted, _, _ = strings.Cut(d.Report.Incidents[i].Muted, ": ")
	}
	for i := range d.Report.Past {
		d.Report.Past[i].Muted, _, _ = strings.Cut(d.Report.Past[i].Muted, ": ")
	}
	for _, f := range d.Report.Findings {
		delete(f.Evidence, "answers")
	}
	for _, h := range d.Hosts {
		for _, p := range h.Peers {
			for i := range p.Hops {
				p.Hops[i].Name = ""
			}
		}
	}
	var conf strings.Builder
	for line := range strings.Lines(d.Config) {
		if !strings.HasPrefix(strings.TrimSpace(line), "#") {
			conf.WriteString(line)
		}
	}
	d.Config = conf.String()
}

// edit applies functions to all texts and addresses in a value.
func edit(v reflect.Value, text func(string) string, address func(netip.Addr) netip.Addr) {
	if !v.CanInterface() { // a field that is not exported
		return
	}
	switch x := v.Interface().(type) {
	case units.Text:
		v.Set(reflect.ValueOf(units.TextOf(text(x.String()))))
		return
	case units.Values:
		for name, value := range x.Strings() {
			x[name] = text(value)
		}
		return
	case netip.Addr:
		v.Set(reflect.ValueOf(address(x)))
		return
	case netip.Prefix:
		if x.IsValid() {
			v.Set(reflect.ValueOf(netip.PrefixFrom(address(x.Addr()), x.Bits())))
		}
		return
	}
	switch v.Kind() {
	case reflect.String:
		v.SetString(text(v.String()))
	case reflect.Pointer:
		if !v.IsNil() {
			edit(v.Elem(), text, address)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			edit(v.Field(i), text, address)
		}
	case reflect.Slice:
		for i := range v.Len() {
			edit(v.Index(i), text, address)
		}
	case reflect.Map:
		for _, key := range v.MapKeys() {
			if old := v.MapIndex(key); old.Kind() == reflect.String {
				v.SetMapIndex(key, reflect.ValueOf(text(old.String())).Convert(old.Type()))
			}
		}
	}
}

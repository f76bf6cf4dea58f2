package share

import (
	"net/netip"
	"reflect"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/internal/reports/legacy"
)

// Redact replaces the names of nodes, sites, guests and the cluster, and all addresses, consistently. It removes free text from people
// and other programs: comments, reasons, answers of receivers and names of routers.
func (d *Document) Redact() {
	d.removeFreeText()
	d.redactAddresses()

	names := d.names()
	config := names.inConfig(d.Config)
	d.Config = ""
	edit(reflect.ValueOf(d), "", names.inField, func(a netip.Addr) netip.Addr { return a })
	d.Config = config
}

// redactAddresses replaces all addresses, in fields and in texts.
func (d *Document) redactAddresses() {
	r := explain.NewRedactor()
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
	edit(reflect.ValueOf(d), "", func(_, text string) string {
		if a, err := netip.ParseAddr(text); err == nil {
			return address(a).String()
		}
		return text
	}, address)
	edit(reflect.ValueOf(d), "", func(_, text string) string { return r.Text(text) }, func(a netip.Addr) netip.Addr { return a })
}

// removeFreeText removes text that people or other programs have written.
func (d *Document) removeFreeText() {
	d.Report.Page = ""
	if s := d.Report.Silence; s != nil {
		s.Reason = ""
	}
	for _, incidents := range [][]checker.Incident{d.Report.Incidents, d.Report.Noted, d.Report.Past} {
		for k := range incidents {
			incidents[k].Muted = legacy.Incident(incidents[k], nil).MutedBy
		}
	}
	for k, f := range d.Report.Findings {
		delete(f.Evidence, "answers")
		if f.Acknowledged != "" {
			d.Report.Findings[k].Acknowledged = "yes"
		}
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
		switch text := strings.TrimSpace(line); {
		case strings.HasPrefix(text, "#"), strings.HasPrefix(text, "cluster_uuid"):
		case strings.Contains(text, "#"):
			before, _, _ := strings.Cut(line, "#")
			conf.WriteString(before + "#\n")
		default:
			conf.WriteString(line)
		}
	}
	d.Config = conf.String()
}

// edit applies functions to all texts and addresses in a value, which is in the struct field with the given name.
func edit(v reflect.Value, field string, text func(field, text string) string, address func(netip.Addr) netip.Addr) {
	if !v.CanInterface() { // a field that is not exported
		return
	}
	switch x := v.Interface().(type) {
	case units.Text:
		v.Set(reflect.ValueOf(units.TextOf(text(field, x.String()))))
		return
	case units.Values:
		for name, value := range x.Strings() {
			x[name] = text(field, value)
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
		v.SetString(text(field, v.String()))
	case reflect.Pointer:
		if !v.IsNil() {
			edit(v.Elem(), field, text, address)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			edit(v.Field(i), v.Type().Field(i).Name, text, address)
		}
	case reflect.Slice:
		for i := range v.Len() {
			edit(v.Index(i), field, text, address)
		}
	case reflect.Map:
		for _, key := range v.MapKeys() {
			if old := v.MapIndex(key); old.Kind() == reflect.String {
				v.SetMapIndex(key, reflect.ValueOf(text(field, old.String())).Convert(old.Type()))
			}
		}
	}
}

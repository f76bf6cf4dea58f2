package redact

import (
	"encoding"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// nameFields are the fields of a Report and of its document that hold a name. A field that is missing here is redacted as
// a text.
var nameFields = map[string]Kind{
	"NodeRef.Name": Node, "MemberVotes.Name": Node, "HANode.Name": Node, "HA.Master": Node, "Node.Name": Node,
	"Reset.Name": Node, "Restart.Node": Node, "Monitor.Name": Node, "Monitor.Node": Node, "GuestGroup.Node": Node,
	"Offer.Node": Node, "Replica.Node": Node, "Obstacle.Node": Node, "Obstacle.Name": Other,
	"SharedStorage.Name": Storage, "SharedStorage.Kind": Other, "Server.Node": Node, "CephData.Hosts": Node, "Cluster.DeviceNode": Node,
	"Ceph.TieBreaker": Node, "Present.DeviceSite": Site, "CephPool.Name": Storage, "Reserve.Unplaced": Storage, "Whereabouts.Site": Site,
	"Volume.Storage": Storage, "Space.Name": Storage, "Demand.Bridges": Port, "Host.Bridges": Port, "CPU.Type": Other,
	"Node.Addresses": Server, "Device.Host": Server, "Target.Address": Server,
	"Node.Site": Site, "Site.Name": Site, "Target.Sites": Site,
	"Cluster.Name": Cluster,
	"Reset.Names":  Guest, "Restart.Guest": Guest, "Guest.Name": Guest, "ResetCost.Names": Guest, "Demand.Name": Guest,
	"Uplink.Name": Switch, "Port.SwitchName": Switch, "Port.Switch": Switch, "Bond.Partner": Switch,
	"Interface.Name": Port, "Interface.Below": Port, "Interface.Also": Port, "Port.Name": Port, "Bond.Name": Port,
	"Bond.Members": Port, "Bond.Down": Port, "Bond.Outside": Port, "PortFault.Port": Port, "PortFault.Bond": Port,
	"Queue.Port": Port, "LinkPort.Name": Port, "Cabling.LinkPorts": Port, "Route.Interface": Port, "Peer.Interface": Port,
}

// fixedFields are fields of the type string that have fixed words. A field whose type has a name of its own has them, too.
var fixedFields = strings.Fields(`Finding.Code Finding.Runbook Finding.Why Finding.Incident ClusterStatus.Incident Incident.Key
	Incident.Former Incident.PartOf Outage.Key Outage.Keys Outage.About Corosync.State Quorum.Provider Quorum.Flags Device.Algorithm HA.State HANode.Basis Margin.Basis
	Document.Version Report.Software Window.Cause Reset.Cause Interface.Kind Interface.Tunnel Route.Tunnel Bond.Mode Mitigation.Set
	Todo.Name Acceptance.Point`)

// LearnAddresses gives a stand-in to each field of a value that is an address. It does not change the value.
func (r *Redactor) LearnAddresses(value any) {
	walker{
		text: func(_, text string, _ bool) string {
			a, _ := netip.ParseAddr(text) // Address ignores an invalid one.
			r.Address(a)
			return text
		},
		address: r.Address,
	}.walk(reflect.ValueOf(value), "")
}

// Learn learns the names in a value. It does not change the value.
func (r *Redactor) Learn(value any) {
	read := func(learn func(kind Kind, text string)) {
		walker{
			text: func(field, text string, _ bool) string {
				if text != "Qdevice" { // votequorum lists it like a node
					learn(nameFields[field], text)
				}
				return text
			},
			address: func(a netip.Addr) netip.Addr { return a },
		}.walk(reflect.ValueOf(value), "")
	}

	read(func(kind Kind, text string) { // The nodes come first, because a site may be named after one.
		if kind == Node {
			r.Name(kind, text)
		}
	})
	read(func(kind Kind, text string) {
		if kind != "" {
			r.Name(kind, text)
		} else {
			r.LearnFrom(text)
		}
	})
}

// Value redacts all texts, addresses and ids in the value that a pointer leads to, whichever fields it has. The general
// texts are the same for every cluster, and are redacted with Fixed.
func (r *Redactor) Value(pointer any, general ...string) {
	walker{
		text: func(field, text string, isEnum bool) string {
			if n := r.names[strings.ToLower(text)]; n != nil && nameFields[field] != "" {
				return n.standIn
			}
			if code, subject, found := strings.Cut(text, ":"); found && (field == "Finding.Key" || field == "Todo.Findings") && isPlain(code) {
				return code + ":" + r.Text(subject)
			}
			if isEnum || slices.Contains(fixedFields, field) || slices.Contains(general, text) {
				return r.Fixed(text)
			}
			return r.Text(text)
		},
		address: r.Address, ids: r.ids, changed: map[place]bool{},
	}.walk(reflect.ValueOf(pointer), "")
}

// walker visits all that package json would write of a value.
type walker struct {
	text    func(field, text string, isEnum bool) string
	address func(netip.Addr) netip.Addr
	ids     map[uint32]uint32

	// changed has what was visited, because two pointers may lead to one text. If it is nil, the walker only reads.
	changed map[place]bool
}

// place is a pointer to a value, or a map.
type place any

// walk visits a value, which is in a field such as "Reset.Name".
func (w walker) walk(v reflect.Value, field string) {
	switch v.Kind() {
	case reflect.Pointer:
		w.walk(v.Elem(), field)
	case reflect.Struct:
		w.structure(v, field)
	case reflect.Map:
		w.entries(v, field)

	case reflect.Slice, reflect.Array:
		if v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8 { // It could have any text.
			w.set(v, reflect.Zero(v.Type()))
		}
		for i := range v.Len() {
			w.walk(v.Index(i), field)
		}

	case reflect.Interface:
		if !v.IsNil() {
			w.set(v, w.copied(v.Elem(), field))
		}

	case reflect.String:
		if v.Len() > 0 && w.first(v) {
			text := w.text(field, v.String(), v.Type() != reflect.TypeFor[string]())
			w.set(v, reflect.ValueOf(text).Convert(v.Type()))
		}

	case reflect.Uint32:
		if id, found := w.ids[uint32(v.Uint())]; found && w.first(v) {
			v.SetUint(uint64(id))
		}
	}
}

// first reports whether a value has not been changed yet.
func (w walker) first(v reflect.Value) bool {
	if w.changed == nil {
		return true
	}

	at := v.Addr().Interface()
	if v.Kind() == reflect.Map {
		at = v.UnsafePointer()
	}
	before := w.changed[at]
	w.changed[at] = true
	return !before
}

func (w walker) set(v, to reflect.Value) {
	if w.changed != nil {
		v.Set(to)
	}
}

// copied visits a copy of a value that cannot be changed in its place.
func (w walker) copied(v reflect.Value, field string) reflect.Value {
	c := reflect.New(v.Type()).Elem()
	c.Set(v)
	w.walk(c, field)
	return c
}

func (w walker) structure(v reflect.Value, field string) {
	if v.CanInterface() && v.Type().Implements(reflect.TypeFor[encoding.TextMarshaler]()) {
		if !v.IsZero() && w.first(v) {
			w.set(v, w.encoded(v, field))
		}
		return
	}

	for i := range v.NumField() {
		if f := v.Type().Field(i); f.IsExported() || f.Anonymous && f.Type.Kind() == reflect.Struct {
			w.walk(v.Field(i), v.Type().Name()+"."+f.Name)
		}
	}
}

// encoded returns the replacement of a struct that is written as a text. It is zero if the new text does not fit its type.
func (w walker) encoded(v reflect.Value, field string) reflect.Value {
	switch x := v.Interface().(type) {
	case time.Time:
		return v
	case netip.Addr:
		return reflect.ValueOf(w.address(x))
	case netip.Prefix:
		return reflect.ValueOf(netip.PrefixFrom(w.address(x.Addr()), x.Bits()))
	}

	old, _ := v.Interface().(encoding.TextMarshaler).MarshalText() // After an error the text is empty.
	replacement := reflect.New(v.Type())
	if u, ok := replacement.Interface().(encoding.TextUnmarshaler); ok && u.UnmarshalText([]byte(w.text(field, string(old), false))) != nil {
		return reflect.Zero(v.Type())
	}
	return replacement.Elem()
}

// entries visits the keys and values of a map, in an order that is the same each time.
func (w walker) entries(v reflect.Value, field string) {
	if v.IsNil() || !w.first(v) {
		return
	}

	from := v
	values, isValues := v.Interface().(format.Values)
	if isValues {
		from = reflect.ValueOf(values.Strings())
	}

	keys := from.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })

	var pairs [][2]reflect.Value
	for _, key := range keys {
		var newKey reflect.Value
		if isValues { // Its keys are fixed words.
			newKey = reflect.ValueOf(w.text(field, key.String(), true))
		} else {
			newKey = w.copied(key, field)
		}
		pairs = append(pairs, [2]reflect.Value{newKey, w.copied(from.MapIndex(key), field)})
	}

	if w.changed != nil {
		v.Clear()
		for _, pair := range pairs {
			v.SetMapIndex(pair[0], pair[1])
		}
	}
}

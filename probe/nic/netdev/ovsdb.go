package netdev

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"
)

// This file reads Open vSwitch through its sockets, which speak JSON-RPC (RFC 7047). It sends only queries.

const (
	ovsDir     = "/run/openvswitch/"
	ovsTimeout = time.Second
)

// readOVS returns nil if the database does not answer. The ports below its bridges are then unknown.
func readOVS() *OVS {
	selection := func(table string, columns ...string) map[string]any {
		return map[string]any{"op": "select", "table": table, "where": []any{}, "columns": columns}
	}

	var tables []ovsTable
	err := call(ovsDir+"db.sock", &tables, "transact", "Open_vSwitch",
		selection("Bridge", "name", "ports"),
		selection("Port", "_uuid", "name", "interfaces", "bond_mode", "lacp", "other_config"),
		selection("Interface", "_uuid", "name", "type", "options"))
	if err != nil || len(tables) != 3 {
		return nil
	}

	return &OVS{Bridges: ovsBridges(tables[0], tables[1], tables[2]), LACP: readLACP()}
}

// readLACP returns the output of lacp/show, or "".
func readLACP() (text string) {
	if pid, err := os.ReadFile(ovsDir + "ovs-vswitchd.pid"); err == nil {
		_ = call(ovsDir+"ovs-vswitchd."+strings.TrimSpace(string(pid))+".ctl", &text, "lacp/show")
	}

	return text
}

func call(socket string, result any, method string, params ...any) error {
	conn, err := net.DialTimeout("unix", socket, ovsTimeout)
	if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(ovsTimeout)) // It fails only for a closed connection.

	request := map[string]any{"id": 1, "method": method, "params": append([]any{}, params...)}
	if err := json.NewEncoder(conn).Encode(request); err != nil {
		return err
	}

	reply := struct{ Result, Error any }{Result: result}
	if err := json.NewDecoder(conn).Decode(&reply); err != nil {
		return err
	}
	if reply.Error != nil {
		return fmt.Errorf("%s: %v", method, reply.Error)
	}

	return nil
}

type ovsTable struct{ Rows []ovsRow }

// ovsRow has values by column. A value is a string, or ["uuid", ID], ["set", [VALUE...]] or ["map", [[KEY, VALUE]...]].
type ovsRow map[string]any

// ovsBridges joins the tables. The database has no order, so it sorts everything by name.
func ovsBridges(bridges, ports, interfaces ovsTable) (out []OVSBridge) {
	rows := map[string]ovsRow{}
	for _, r := range slices.Concat(ports.Rows, interfaces.Rows) {
		rows[r.text("_uuid")] = r
	}

	for _, r := range bridges.Rows {
		b := OVSBridge{Name: r.text("name")}
		for _, id := range atoms(r["ports"]) {
			b.Ports = append(b.Ports, ovsPort(rows[id], rows))
		}
		slices.SortFunc(b.Ports, func(x, y OVSPort) int { return cmp.Compare(x.Name, y.Name) })
		out = append(out, b)
	}
	slices.SortFunc(out, func(x, y OVSBridge) int { return cmp.Compare(x.Name, y.Name) })

	return out
}

func ovsPort(r ovsRow, rows map[string]ovsRow) OVSPort {
	p := OVSPort{
		Name:     r.text("name"),
		BondMode: r.text("bond_mode"),
		LACP:     r.text("lacp") == "active" || r.text("lacp") == "passive",
		FastLACP: r.option("other_config", "lacp-time") == "fast",
	}

	for _, id := range atoms(r["interfaces"]) {
		i := rows[id]
		remote, _ := netip.ParseAddr(i.option("options", "remote_ip")) // It is "flow" if rules choose it.
		p.Interfaces = append(p.Interfaces, OVSInterface{i.text("name"), i.text("type"), i.option("options", "peer"), remote})
	}
	slices.SortFunc(p.Interfaces, func(x, y OVSInterface) int { return cmp.Compare(x.Name, y.Name) })

	return p
}

// text returns a column that has at most one string.
func (r ovsRow) text(column string) string { return strings.Join(atoms(r[column]), "") }

// option returns the value of a key in a column that is a map.
func (r ovsRow) option(column, key string) string {
	for pair := range slices.Chunk(atoms(r[column]), 2) {
		if len(pair) == 2 && pair[0] == key {
			return pair[1]
		}
	}

	return ""
}

// atoms returns the strings in a value. For a map, keys and values alternate.
func atoms(value any) (out []string) {
	if text, ok := value.(string); ok {
		return []string{text}
	}

	tagged, _ := value.([]any)
	if len(tagged) != 2 {
		return nil
	}
	if tagged[0] == "uuid" {
		return atoms(tagged[1])
	}

	elements, _ := tagged[1].([]any)
	for _, e := range elements {
		if pair, ok := e.([]any); ok && tagged[0] == "map" && len(pair) == 2 {
			out = append(append(out, atoms(pair[0])...), atoms(pair[1])...)
		} else {
			out = append(out, atoms(e)...)
		}
	}

	return out
}

package pmxcfs

import (
	"cmp"
	"strings"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/proxmox"
)

// readLocations returns the location of each node. A node's own file overrides datacenter.cfg
// (PVE/NodeConfig.pm). It returns nil if the nodes are unknown, or a file cannot be read.
func (p *pass) readLocations(nodes []proxmox.Node, datacenter string) proxmox.Locations {
	if len(nodes) == 0 {
		return nil
	}

	common := parseLocation(datacenter)
	all := proxmox.Locations{}
	for _, n := range nodes {
		text, ok := p.file(proxmox.PartConf, pveDir+"/nodes/"+n.Name+"/config")
		if !ok {
			return nil
		}
		all[n.Name] = cmp.Or(parseLocation(string(text)), common)
	}
	return all
}

// parseLocation returns the name in "location: latitude=48.2,longitude=16.4,name=Vienna" (pve-node-location in
// PVE/JSONSchema.pm). The name is optional, and the coordinates then stand for it. It returns "" without a location.
func parseLocation(text string) string {
	settings, _ := parseSettings(text)
	location := properties(settings["location"], "")
	if location["latitude"] == "" || location["longitude"] == "" {
		return ""
	}

	return format.Plain(cmp.Or(strings.TrimSpace(fromPerl(location["name"])), location["latitude"]+"/"+location["longitude"]))
}

// fromPerl decodes a text that Perl has printed without an encoding: in Latin-1 if it can, and otherwise in UTF-8.
func fromPerl(text string) string {
	if utf8.ValidString(text) {
		return text
	}

	letters := make([]rune, len(text))
	for i := range len(text) {
		letters[i] = rune(text[i])
	}
	return string(letters)
}

package explain

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/base/lazyregexp"
)

// Redact replaces everything that identifies the cluster: host names, addresses, and all words in messages that are
// neither in the catalogue nor common in errors. Equal words get equal replacements. Call it before Explain.
func (l *Logs) Redact() {
	l.settle() // needs the original names

	r := &logRedactor{Redactor: NewRedactor(), hosts: map[string]string{}}
	for _, name := range l.hostNames() {
		r.host(name)
	}
	r.names = slices.SortedFunc(maps.Keys(r.hosts), func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })

	if l.Config != nil {
		conf := *l.Config
		conf.Nodes = slices.Clone(conf.Nodes)
		for i := range conf.Nodes {
			conf.Nodes[i].Name = r.host(conf.Nodes[i].Name)
		}
		l.Config = &conf
	}

	for _, n := range l.nodes {
		n.name = r.host(n.name)
		n.version = r.free(n.version)
		for _, s := range n.signs {
			r.sign(s)
		}
		programs := map[string]bool{}
		for _, program := range slices.Sorted(maps.Keys(n.programs)) {
			programs[r.program(program)] = true
		}
		n.programs = programs
	}
	for _, u := range l.unknown.lines {
		r.sign(&u.sign)
		for _, s := range u.bursts {
			r.sign(s)
		}
	}
	for _, lost := range l.gaps.losses {
		lost.file = ""
		lost.example = ""
	}
	l.sortNodes()
}

// hostNames returns the names of the nodes, and of other hosts that the configuration and the messages mention.
func (l *Logs) hostNames() []string {
	names := nodeNames(l.nodes)
	if l.Config != nil {
		for _, c := range l.Config.Nodes {
			names = append(names, c.Name)
		}
	}

	for _, n := range l.nodes {
		for _, s := range n.signs {
			named := []string{s.Value("node"), s.Value("target")}
			switch lock, isAgentLock := strings.CutPrefix(s.Value("lock"), agentLockStart); {
			case isAgentLock:
				named = append(named, strings.TrimSuffix(lock, agentLockEnd))
			case s.Kind == logs.HATakeover:
				named = append(named, s.Value("old"), s.Value("new"))
			case s.Kind == logs.StorageUnreachable:
				host, _, _ := strings.Cut(s.Value("address"), ":")
				named = append(named, host)
			}
			for _, host := range named {
				if strings.ContainsFunc(shortName(host), unicode.IsLetter) { // otherwise an id or an address
					names = append(names, host)
				}
			}
		}
	}
	return names
}

// logRedactor redacts the lines of logs.
type logRedactor struct {
	*Redactor
	hosts map[string]string // replacements, by the short name in lower case
	names []string          // the keys of hosts, the longest first
}

// host returns the replacement of a host's name.
func (r *logRedactor) host(name string) string {
	key := strings.ToLower(shortName(name))
	if r.hosts[key] == "" && key != "" {
		r.hosts[key] = r.Word("host-", key)
	}
	return r.hosts[key]
}

// keywords are the values of messages that programs choose from a fixed list, and on which the analysis relies.
var keywords = slices.Concat(stoppingActions, []string{
	lrmActive, lrmLostLock, crmLostLock, nodeUnknown, nodeFence, peerLost, voteDenied, "OK",
})

func (r *logRedactor) sign(s *sign) {
	kind := s.Kind
	s.Event = s.Map(func(name, text string) string {
		ofTakeover := kind == logs.HATakeover && (name == "old" || name == "new")
		isHost := name == "node" || name == "target" || ofTakeover
		switch {
		case name == "storage" || name == "cluster" || name == "ups":
			return r.Word(name+"-", text)
		case isHost && r.hosts[strings.ToLower(shortName(text))] != "":
			return r.host(text)
		case !isHost && slices.Contains(keywords, text), name == "messages" && kind == logs.Retransmit:
			return text
		}
		return r.free(text)
	})
	s.Host = s.node.name
	s.Program = r.program(s.Program)
	if !commonTag.MatchString(s.Tag) {
		s.Tag = r.free(s.Tag)
	}
}

var (
	commonTag = lazyregexp.New(`^(TOTEM|KNET|MAIN|QUORUM|VOTEQ|SERV|CFG|CMAP|CPG|QB|WD|SYNC|dcdb|status|quorum|confdb|database|main)$`)

	// commonName matches the usual names of interfaces and their drivers. enx, with a hardware address, is not one.
	commonName = lazyregexp.New(`^((en[ops]|eth|nic|vmbr|bond|vlan|ib)[0-9][0-9a-z]{0,8}|igb|igc|ixgbe|i40e|ice|r8169|bnx2x|libknet)$`)
)

func (r *logRedactor) program(name string) string {
	if logs.DaemonOf(name) != logs.NoDaemon {
		return name
	}
	return r.free(name)
}

// free redacts any text. It replaces the names of hosts wherever they stand, and keeps only common words of the rest.
func (r *logRedactor) free(text string) string {
	isWordPart := func(c rune) bool { return unicode.IsLetter(c) || unicode.IsDigit(c) }
	rest := func(text string) string {
		return mapWords(text, partOfName, func(word string) string {
			if commonName.MatchString(strings.Trim(word, ".:-")) {
				return word
			}
			return r.replace(word, true)
		})
	}

	var b strings.Builder
	done := 0
	for i := 0; i < len(text); i++ {
		if before, _ := utf8.DecodeLastRuneInString(text[:i]); i > 0 && isWordPart(before) {
			continue
		}
		for _, name := range r.names {
			end := i + len(name)
			if end > len(text) || !strings.EqualFold(text[i:end], name) {
				continue
			}
			if after, _ := utf8.DecodeRuneInString(text[end:]); end < len(text) && isWordPart(after) {
				continue
			}

			if strings.HasPrefix(text[end:], ".") { // its domain
				domain := text[end:]
				if n := strings.IndexFunc(domain, func(c rune) bool { return !partOfName(c) || c == ':' }); n >= 0 {
					domain = domain[:n]
				}
				end += len(strings.TrimRight(domain, "."))
			}
			b.WriteString(rest(text[done:i]) + r.hosts[name])
			done = end
			i = end - 1
			break
		}
	}
	return b.String() + rest(text[done:])
}

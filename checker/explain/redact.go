package explain

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/quorumwatch/quorumwatch/checker/redact"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// Redact replaces names, addresses and unknown words, each always with the same stand-in. The fixed parts of known messages
// stay. Call it before Explain.
func (l *Logs) Redact() {
	l.settle() // needs the original names

	r := redact.New()
	r.ClusterInSentences, r.HideLetters = true, true

	signs := l.allSigns()
	for _, n := range l.nodes {
		n.name = r.Name(redact.Node, n.name)
	}
	if l.Config != nil {
		conf := *l.Config
		conf.Nodes = slices.Clone(conf.Nodes)
		for i := range conf.Nodes {
			conf.Nodes[i].Name = r.Name(redact.Node, conf.Nodes[i].Name)
		}
		l.Config = &conf
	}
	for _, m := range l.tasks {
		if m.target != "" {
			m.target = r.Name(redact.Node, m.target)
		}
	}
	for _, s := range signs {
		s.teach(r)
	}

	for _, s := range signs {
		s.redact(r)
	}
	for _, n := range l.nodes {
		n.version = r.Fixed(n.version)
		programs := map[string]bool{}
		for _, program := range slices.Sorted(maps.Keys(n.programs)) {
			programs[redactProgram(r, program)] = true
		}
		n.programs = programs
	}
	for _, lost := range l.gaps.losses {
		lost.file = ""
		lost.example = ""
	}
	l.sortNodes()
}

// allSigns returns the lines that an answer can quote.
func (l *Logs) allSigns() (all []*sign) {
	for _, n := range l.nodes {
		all = append(all, n.signs...)
	}
	for _, m := range l.tasks {
		all = append(all, m.lines...)
	}
	for _, u := range l.unknown.lines {
		all = append(append(all, &u.sign), u.bursts...)
	}
	return all
}

// nameKinds are the values of messages that are names.
var nameKinds = map[string]redact.Kind{
	"node": redact.Node, "target": redact.Node, "cluster": redact.Cluster, "storage": redact.Storage, "user": redact.User,
	"ups": redact.Device, "device": redact.Device, "resource": redact.Other,
	"card": redact.Port, "bond": redact.Port, "bridge": redact.Port, "port": redact.Port,
}

// kindOf returns the kind of name that a value of the message is, or "".
func (s *sign) kindOf(name, value string) redact.Kind {
	switch {
	case !strings.ContainsFunc(shortName(value), unicode.IsLetter), usualValue.MatchString(value): // an id or an address
		return ""
	case s.Kind == logs.HATakeover && (name == "old" || name == "new"):
		return redact.Node
	}
	return nameKinds[name]
}

// usualValue matches the user and the devices that every cluster has.
var usualValue = lazyregexp.New(`^(root@pam|Qdevice|watchdog\d*|dm-\d+|md\d+|[sv]d[a-z]{1,2}\d*|nvme\d+(n\d+(p\d+)?)?|rpool)$`)

// teach tells a Redactor the names in a line.
func (s *sign) teach(r *redact.Redactor) {
	s.Map(func(name, value string) string {
		if kind := s.kindOf(name, value); kind != "" && !strings.ContainsAny(value, " :") {
			r.Name(kind, value)
		}
		return value
	})

	if lock, isAgentLock := strings.CutPrefix(s.Value("lock"), agentLockStart); isAgentLock {
		r.Name(redact.Node, strings.TrimSuffix(lock, agentLockEnd))
	}
	if s.Kind == logs.StorageUnreachable {
		host, _, _ := strings.Cut(s.Value("address"), ":")
		r.Name(redact.Server, host)
	}
	r.LearnFrom(s.Text)
}

// keywords are the values of messages that programs choose from a fixed list, and on which the analysis relies.
var keywords = slices.Concat(stoppingActions, []string{
	lrmActive, lrmLostLock, crmLostLock, nodeUnknown, nodeFence, peerLost, voteDenied, "OK",
})

// numbers matches the ids of nodes, which may be long, and Corosync's lists of messages.
var numbers = lazyregexp.New(`^([0-9a-f]{1,10}[ ,]*)+$`)

func (s *sign) redact(r *redact.Redactor) {
	s.Event = s.Map(func(name, value string) string {
		switch kind := s.kindOf(name, value); {
		case name == "":
			return s.redactMessage(r)
		case kind != "" && !strings.ContainsAny(value, " :"):
			return r.Name(kind, value)
		case slices.Contains(keywords, value), usualValue.MatchString(value):
			return value
		case slices.Contains(numberLists, name) && numbers.MatchString(value) && kind == "":
			return value
		}
		return r.Text(value)
	})

	s.Host = s.node.name
	s.Program = redactProgram(r, s.Program)
	s.Tag = r.Fixed(s.Tag)
}

var numberLists = []string{"node", "messages", "members", "joined", "left", "failed"}

// redactMessage redacts a line that is not in the catalogue. If the table of meanings knows it, the words of its fragment
// stay, even if a node or a storage has such a name.
func (s *sign) redactMessage(r *redact.Redactor) string {
	fragments := meaningFragments[s.Program]
	k := slices.IndexFunc(fragments, func(f fragment) bool { return f.matches(s.Text) })
	if k < 0 {
		return r.Text(s.Text)
	}

	var out strings.Builder
	done, at := 0, 0
	for _, part := range fragments[k].parts {
		begin := at + strings.Index(s.Text[at:], part)
		at = begin + len(part)

		// A part may begin or end inside a word, which is then judged as a whole.
		end := at
		for begin > 0 && begin < end && s.Text[begin-1] != ' ' {
			begin++
		}
		for end < len(s.Text) && begin < end && s.Text[end] != ' ' {
			end--
		}
		if begin < end {
			out.WriteString(r.Text(s.Text[done:begin]) + s.Text[begin:end])
			done = end
		}
	}
	return out.String() + r.Text(s.Text[done:])
}

func redactProgram(r *redact.Redactor, name string) string {
	if logs.DaemonOf(name) != logs.NoDaemon {
		return name
	}
	return r.Fixed(name)
}

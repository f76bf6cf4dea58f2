package config

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"
)

// settings returns every key with its value and origin.
func (m *merged) settings() []Setting {
	var out []Setting
	for _, k := range keys() {
		s := Setting{Key: k.path, Origin: m.originOf(k.path)}
		switch k.path {
		case "sites":
			s.Value = flow(listOf[rawSite](m, k.path))
		case "accepted":
			s.Value = flow(listOf[rawAcceptance](m, k.path))
		case "alerts.receivers":
			s.Value = flow(masked(listOf[rawReceiver](m, k.path)))
		case "alerts.labels":
			s.Value = flowValue(m.buildLabels())
		case "clusters":
			s.Value = flow(maskedClusters(listOf[rawCluster](m, k.path)))
		case "agent.token", "agent.password":
			s.Value = maskValue(m.viper.GetString(k.path))
		case "alerts.heartbeat", "reports.hub":
			s.Value = maskURL(m.viper.GetString(k.path))
		default:
			s.Value = m.viper.GetString(k.path)
			if k.kind.list {
				s.Value = "[" + strings.Join(m.viper.GetStringSlice(k.path), ", ") + "]"
			}
		}
		out = append(out, s)
	}
	return out
}

// flow writes a list of objects as YAML on one line.
func flow[T any](list []T) string {
	if len(list) == 0 {
		return "[]"
	}
	return flowValue(list)
}

// flowValue writes a value as YAML on one line.
func flowValue(value any) string {
	var n yaml.Node
	if err := n.Encode(value); err != nil {
		return err.Error()
	}
	n.Style = yaml.FlowStyle
	text, err := yaml.Marshal(&n)
	if err != nil {
		return err.Error()
	}
	return strings.Join(strings.Fields(string(text)), " ")
}

const mask = "***"

// masked hides tokens, passwords, the values of headers, and all of URLs but scheme and host. The place of a secret, such as file:/path, is shown.
func masked(receivers []rawReceiver) []rawReceiver {
	var out []rawReceiver
	for _, r := range receivers {
		r.URL, r.Token, r.Password = maskURL(r.URL), maskValue(r.Token), maskValue(r.Password)
		r.URLs = slices.Clone(r.URLs)
		for i := range r.URLs {
			r.URLs[i] = maskURL(r.URLs[i])
		}
		r.Headers = slices.Clone(r.Headers)
		for i := range r.Headers {
			r.Headers[i].Value = maskValue(r.Headers[i].Value)
		}
		out = append(out, r)
	}
	return out
}

func maskValue(s string) string {
	if s == "" || strings.HasPrefix(s, "file:") || strings.HasPrefix(s, "env:") {
		return s
	}
	return mask
}

func maskURL(s string) string {
	if u, err := url.Parse(s); err == nil && u.Host != "" {
		return u.Scheme + "://" + u.Host + "/" + mask
	}
	return maskValue(s)
}

// WriteExample writes the annotated configuration: every key with its default, commented out.
func WriteExample(w io.Writer) error {
	out := bufio.NewWriter(w)
	fmt.Fprint(out, exampleHead)
	sections := sections()
	for _, k := range keys() {
		group, name, nested := strings.Cut(k.path, ".")
		indent := "  "
		if !nested {
			name, indent = group, ""
		}
		fmt.Fprintln(out)
		if len(sections) > 0 && group == sections[0].path {
			fmt.Fprintf(out, "# %s\n%s:\n", sections[0].doc, group)
			sections = sections[1:]
		}
		k.example(out, indent, name)
	}
	return out.Flush()
}

const exampleHead = `# quorumwatch configuration: /etc/quorumwatch/quorumwatch.yaml
#
# On a node with Corosync this file is optional. Each key is shown with its default; remove its # to change it. Flags
# (--probe-interval) override environment variables (QUORUMWATCH_PROBE_INTERVAL), and these override this file.
# 'quorumwatch config check' finds mistakes, 'quorumwatch config show' prints all values and where they come from. A running agent
# reads the file again on SIGHUP; docs/agent.md lists the keys that apply without a restart.
# The Debian package has the pages that this file cites in /usr/share/doc/quorumwatch/docs.
`

func comment(w io.Writer, indent string, lines []string) {
	for _, l := range lines {
		fmt.Fprintf(w, "%s# %s\n", indent, l)
	}
}

// example writes one key. Text begins with "# ", a key with "#" alone.
func (k key) example(w io.Writer, indent, name string) {
	doc := k.doc
	if !strings.HasSuffix(doc[0], ".") {
		doc = append([]string{doc[0] + "."}, doc[1:]...)
	}
	comment(w, indent, doc)
	if v := k.kind.values; v != "" && !strings.Contains(doc[0], v) {
		comment(w, indent, []string{"Values: " + v + "."})
	}
	switch {
	case k.kind.object != nil:
		fmt.Fprintf(w, "%s#%s:\n", indent, name)
		for _, l := range k.sample {
			fmt.Fprintf(w, "%s#  %s\n", indent, l)
		}
	case k.kind.list:
		value := "[]"
		if k.fallback != "" {
			value = fmt.Sprintf("[%q]", k.fallback)
		}
		fmt.Fprintf(w, "%s#%s: %s\n", indent, name, value)
	default:
		fmt.Fprintf(w, "%s#%s: %s\n", indent, name, cmp.Or(k.fallback, `""`))
	}
}

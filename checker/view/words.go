package view

import (
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// sentences makes a sentence of each clause.
func sentences(clauses []string) []string {
	all := []string{}
	for _, clause := range clauses {
		all = append(all, Sentence(clause))
	}
	return all
}

// Sentence formats a clause as a sentence, with a capital letter and a full stop. A name at the beginning, such as that of a node, does not
// change.
func Sentence(clause string) string {
	if clause == "" {
		return ""
	}
	return strings.TrimSuffix(format.Capital(clause), ".") + "."
}

// SentenceAbout formats a clause as a sentence. It leaves the name of a node at its beginning as it is, even if that is a
// plain word.
func SentenceAbout(r *checker.Report, clause string) string {
	if clause == "" {
		return ""
	}

	word, _, _ := strings.Cut(clause, " ")
	if !slices.ContainsFunc(r.Cluster.Nodes, func(n checker.Node) bool { return n.Name == word }) {
		clause = format.Capital(clause)
	}

	return strings.TrimSuffix(clause, ".") + "."
}

// sentencesAbout joins clauses, some of which may be empty, as sentences.
func sentencesAbout(r *checker.Report, clauses ...string) string {
	var all []string
	for _, clause := range withoutEmpty(clauses) {
		all = append(all, SentenceAbout(r, clause))
	}

	return strings.Join(all, " ")
}

// joinClauses joins clauses, some of which may be empty, with semicolons.
func joinClauses(clauses ...string) string {
	var all []string
	for _, clause := range withoutEmpty(clauses) {
		all = append(all, strings.TrimSuffix(clause, "."))
	}

	return strings.Join(all, "; ")
}

func withoutEmpty(all []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(text string) bool { return text == "" })
}

func texts(clauses []format.Text) (all []string) {
	for _, clause := range clauses {
		all = append(all, clause.String())
	}

	return all
}

// Names lists nodes: "a1", "a1 and a2", "a1, a2 and b1". For many nodes it returns their number.
func Names(nodes []checker.NodeRef) string {
	if len(nodes) == 0 {
		return "no node"
	}

	names := make([]string, len(nodes))
	for i, n := range nodes {
		names[i] = n.Name
	}

	return format.Nodes(names)
}

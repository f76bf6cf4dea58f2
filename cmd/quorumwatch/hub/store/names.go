package store

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumwatch/quorumwatch/internal/format"
)

// The names of accounts and groups keep the spelling with which they were created, and people may type them in any case. Earlier
// releases allowed both "Ops" and "ops". Such names stay apart, because merging them would show reports to the wrong people.

// spellings returns the known names that a typed one can mean: itself if it is known, or else those that differ only in case.
func spellings(known []string, typed string) []string {
	if slices.Contains(known, typed) {
		return []string{typed}
	}

	return slices.DeleteFunc(slices.Clone(known), func(name string) bool { return !strings.EqualFold(name, typed) })
}

// accountsNamed returns the accounts that a typed name can mean. The comparison is not in SQL, where SQLite folds only ASCII letters.
func (s *Store) accountsNamed(ctx context.Context, typed string) ([]string, error) {
	known, err := query(ctx, s, value[string], "SELECT name FROM accounts ORDER BY name")
	return spellings(known, strings.TrimSpace(typed)), err
}

// AccountNamed returns the name of the one account that a typed name means, or else the typed name.
func (s *Store) AccountNamed(ctx context.Context, typed string) (string, error) {
	found, err := s.accountsNamed(ctx, typed)
	if len(found) != 1 {
		return typed, err
	}

	return found[0], err
}

// groupsNamed returns the groups that some typed names mean, in ascending order. A name that means none is a new group.
func (s *Store) groupsNamed(ctx context.Context, typed []string) (groups []string, err error) {
	known, err := query(ctx, s, value[string],
		"SELECT team FROM members UNION SELECT audience FROM reports WHERE audience NOT IN ('private', 'public') ORDER BY 1")
	if err != nil {
		return nil, err
	}

	for _, name := range typed {
		if err := checkName(name); err != nil {
			return nil, err
		}

		switch found := spellings(known, name); len(found) {
		case 0:
			known, groups = append(known, name), append(groups, name)
		case 1:
			groups = append(groups, found[0])
		default:
			return nil, &Error{fmt.Sprintf("%q can mean the groups %s", name, format.List(found)), "write the name exactly as one of them"}
		}
	}
	slices.Sort(groups)

	return slices.Compact(groups), nil
}

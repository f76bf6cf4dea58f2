package main

import (
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
)

func TestHubUserRole(t *testing.T) {
	for flag, want := range map[string]string{"--admin": store.Admin, "--admin=false": store.User} {
		file := t.TempDir() + "/hub.db"
		p := &process{in: strings.NewReader("correct horse\n"), out: t.Output(), err: t.Output()}
		run(t.Context(), []string{"hub", "user", "add", "alice", flag, "--database", file}, p)
		err := withStore(t.Context(), file, func(db *store.Store) error {
			all, err := db.Accounts(t.Context())
			if len(all) != 1 || all[0].Role != want {
				t.Errorf("%s: accounts %v, want one with role %s", flag, all, want)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

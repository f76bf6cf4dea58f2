package placement

import "testing"

// TestNoRemedyWithoutKnowledge: a guest that is known to be unable to move is stopped. One of which that is unknown is not.
func TestNoRemedyWithoutKnowledge(t *testing.T) {
	for name, c := range map[string]struct {
		needs Needs
		want  Remedy
	}{
		"tied":            {Needs{Move: Reach{Limit: Storage, Nodes: []string{"a"}}}, Remedy{Action: Stop}},
		"unread":          {Needs{Move: Reach{Doubt: Unread}}, Remedy{}},
		"foreign storage": {Needs{Move: Reach{Doubt: Storage}, Foreign: true}, Remedy{}},
	} {
		cluster := Cluster{
			Policy: Migrate,
			Nodes:  []Node{{Name: "a"}, {Name: "b"}},
			Guests: []Group{{Situation{Node: "a", State: Started, Needs: &c.needs}, []string{"vm:100"}}},
		}

		if got := cluster.Stop([]string{"a"})[0].Remedy; got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

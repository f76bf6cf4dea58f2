package whatif

import (
	"errors"
	"reflect"
	"testing"

	"github.com/quorumwatch/quorumwatch/corosync"
)

// TestChanges: String and and cover every field, so that no change is ignored.
func TestChanges(t *testing.T) {
	for f := range reflect.TypeFor[Changes]().Fields() {
		var c Changes
		v := reflect.ValueOf(&c).Elem().FieldByIndex(f.Index)
		switch v.Kind() {
		case reflect.Slice:
			v.Set(reflect.ValueOf([]string{"x"}))
		case reflect.String:
			v.SetString("x")
		case reflect.Int:
			v.SetInt(2)
		case reflect.Bool:
			v.SetBool(true)
		default:
			t.Fatalf("%s: add a case for %s", f.Name, f.Type)
		}
		if c.String() == "" {
			t.Errorf("String omits %s", f.Name)
		}
		if got := (Changes{}).and(c); !reflect.DeepEqual(got, c) {
			t.Errorf("%s: and returns %+v", f.Name, got)
		}
	}
}

// TestChangeThatIsNoLine checks the texts that would break the structure of corosync.conf.
func TestChangeThatIsNoLine(t *testing.T) {
	c, err := NewCluster([]string{"a", "b"}, nil, 2, "")
	if err != nil {
		t.Fatal(err)
	}

	for _, text := range []string{"x\ny", "x\n}\n}\n}\n}", "x{", "x\nnodeid: 9", "x\x00"} {
		for _, change := range []Changes{{Device: text}, {Add: []string{text}}, {Set: []string{"totem.cluster_name=" + text}}} {
			if _, err := c.With(change); !isRefusal(err) {
				t.Errorf("%q: got %v", change.String(), err)
			}
		}
		if _, err := NewCluster([]string{text, "b"}, nil, 1, ""); !isRefusal(err) {
			t.Errorf("a node %q: got %v", text, err)
		}
	}
}

func isRefusal(err error) bool {
	e, ok := errors.AsType[*corosync.EditError](err)
	return ok && e.Hint != ""
}

// TestLongToken checks that the simulation of a long token ends when the caller wants, and that an absurd one is refused.
func TestLongToken(t *testing.T) {
	c, err := NewCluster([]string{"a", "b", "c"}, nil, 2, "")
	if err != nil {
		t.Fatal(err)
	}

	errLeft := errors.New("the caller has left")
	judge := func(token string) error {
		calls := 0
		leaveSoon := func() error {
			if calls++; calls > 200 {
				return errLeft
			}
			return nil
		}

		_, err := Judge(Input{Cluster: c, Changes: []Changes{{Set: []string{"totem.token=" + token}}}, Checkpoint: leaveSoon})
		return err
	}

	if err := judge("3600000"); !errors.Is(err, errLeft) {
		t.Errorf("an hour: got %v", err)
	}
	if err := judge("1000000000"); !isRefusal(err) {
		t.Errorf("11 days: got %v", err)
	}
}

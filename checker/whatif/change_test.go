package whatif

import (
	"reflect"
	"testing"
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

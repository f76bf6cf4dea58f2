package compat

import (
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/policy"
)

// jsonMaps are the ends of the paths of objects whose keys are data.
var jsonMaps = []string{".evidence", ".resets", ".then"}

// jsonKeys returns a line for each value in a JSON text, with its path and type, such as "paths[].link number". The
// keys of maps are written as *.
func jsonKeys(t *testing.T, text string) []string {
	t.Helper()

	var lines []string
	var walk func(path string, value any)
	walk = func(path string, value any) {
		var kind string

		switch value := value.(type) {
		case map[string]any:
			kind = "object"
			isMap := slices.ContainsFunc(jsonMaps, func(end string) bool { return strings.HasSuffix(path, end) })
			for key, element := range value {
				if isMap {
					key = "*"
				}
				walk(path+"."+key, element)
			}
		case []any:
			kind = "list"
			for _, element := range value {
				walk(path+"[]", element)
			}
		case string:
			kind = "string"
		case float64:
			kind = "number"
		case bool:
			kind = "bool"
		}

		if path != "" && kind != "" {
			lines = append(lines, strings.TrimPrefix(path, ".")+" "+kind)
		}
	}

	walk("", decode[any](t, text))
	return lines
}

// filled returns a value in which no field is empty, so that its JSON form has the optional keys, too.
func filled[T any]() *T {
	value := new(T)
	fill(reflect.ValueOf(value).Elem(), nil)
	return value
}

// fill sets a value and all its parts. outer has the types of the values that contain it.
func fill(v reflect.Value, outer []reflect.Type) {
	if slices.Contains(outer, v.Type()) {
		return
	}
	outer = append(outer, v.Type())

	switch kind := v.Kind(); {
	case kind == reflect.Struct:
		fillStruct(v, outer)
	case !v.CanSet():
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), outer)
	case kind == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0), outer)
		if list, ok := reflect.TypeAssert[[]checker.Incident](v); ok {
			v.Set(reflect.ValueOf(withComputedKeys(list[0])))
		}
	case kind == reflect.Map:
		key := reflect.New(v.Type().Key()).Elem()
		element := reflect.New(v.Type().Elem()).Elem()
		fill(key, outer)
		fill(element, outer)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, element)
	case kind == reflect.String:
		v.SetString("x")
	case kind == reflect.Bool:
		v.SetBool(true)
	case v.CanInt(), v.CanUint(), v.CanFloat():
		v.Set(reflect.ValueOf(1).Convert(v.Type()))
	}
}

func fillStruct(v reflect.Value, outer []reflect.Type) {
	if v.CanSet() {
		if text, ok := v.Addr().Interface().(encoding.TextUnmarshaler); ok {
			for _, sample := range []string{"2026-01-01T00:00:00Z", "192.0.2.1", "192.0.2.0/24", "192.0.2.1:1"} {
				if text.UnmarshalText([]byte(sample)) == nil {
					return
				}
			}
		}
	}

	for i := range v.NumField() {
		if field := v.Type().Field(i); field.IsExported() || field.Anonymous {
			fill(v.Field(i), outer)
		}
	}
}

func encode(t *testing.T, value any) string {
	t.Helper()

	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// withComputedKeys returns a filled incident, and a copy for each key that is computed when its JSON is written.
func withComputedKeys(full checker.Incident) []checker.Incident {
	full.Verdict.Level = policy.Costly

	loss, flows, cut, ha := full, full, full, full
	loss.Cause, flows.Cause, ha.Key = incident.Loss, incident.Flows, incident.KindHAManager.Traits().Key
	cut.Cause, cut.Verdict.Kind, cut.Place.Host = incident.Cut, policy.Cut, false

	// No release has set these two keys for a dead link, but they belong to its type.
	var stored checker.Incident
	_ = json.Unmarshal([]byte(`{"outages": {"count": 1, "of_queue": true, "matters": true}}`), &stored) // A missing key fails the test.

	return []checker.Incident{loss, flows, cut, ha, stored}
}

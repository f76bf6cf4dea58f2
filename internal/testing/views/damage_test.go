package views

import (
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// place is a field of a type, at any depth. Lists and pointers on the way to it take no step.
type place struct {
	name   string
	fields []int
	kind   reflect.Type
}

// placesOf returns all places of a type that its JSON form has.
func placesOf(t reflect.Type, above place) (all []place) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct || readsItself(t) {
		return nil
	}

	for f := range t.Fields() {
		if f.IsExported() && f.Tag.Get("json") != "-" {
			p := place{above.name + "." + f.Name, slices.Concat(above.fields, f.Index), f.Type}
			all = append(append(all, p), placesOf(f.Type, p)...)
		}
	}
	return all
}

// readsItself reports whether a struct is a single value in JSON, as a time is.
func readsItself(t reflect.Type) bool {
	_, fromText := reflect.New(t).Interface().(encoding.TextUnmarshaler)
	return fromText
}

// each calls change with every value at a place. It fills the empty lists and pointers on the way.
func each(v reflect.Value, fields []int, change func(reflect.Value)) {
	switch {
	case len(fields) == 0:
		change(v)

	case v.Kind() == reflect.Pointer:
		if v.IsNil() {
			v.Set(reflect.New(v.Type().Elem()))
		}
		each(v.Elem(), fields, change)

	case v.Kind() == reflect.Slice:
		if v.Len() == 0 {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		}
		for i := range v.Len() {
			each(v.Index(i), fields, change)
		}

	default:
		each(v.Field(fields[0]), fields[1:], change)
	}
}

// vandal changes values, and adds no more than room bytes to their JSON form.
type vandal struct{ room int }

// damage is a way to change a value.
type damage struct {
	name  string
	apply func(*vandal, reflect.Value)
}

// damagesFor returns the damages that apply to a type.
func damagesFor(t reflect.Type) []damage {
	all := []damage{{"zero", func(_ *vandal, v reflect.Value) { v.SetZero() }}}

	if t.Kind() == reflect.Slice {
		for _, length := range []int{8, 120, 1000, 8000} {
			all = append(all, damage{fmt.Sprint(length, " entries"), repeat(length)})
		}
		return all
	}

	accepts := func(literal string) bool { return json.Unmarshal([]byte(literal), reflect.New(t).Interface()) == nil }
	if accepts(`"a word"`) {
		return append(all, damage{"a long text", set(longText)})
	}

	for _, literal := range []string{"-1", "4294967295", "-9e9", "9e9", "1e-300", `"0001-01-01T00:00:01Z"`, `"9999-01-01T00:00:00Z"`} {
		if accepts(literal) {
			all = append(all, damage{literal, set(literal)})
		}
	}
	return all
}

var longText = `"` + strings.Repeat("a word ", 30_000) + `"`

// set returns the damage that replaces a value.
func set(literal string) func(*vandal, reflect.Value) {
	return func(d *vandal, v reflect.Value) {
		if d.room -= len(literal); d.room >= 0 {
			_ = json.Unmarshal([]byte(literal), v.Addr().Interface()) // The type accepts it.
		}
	}
}

// repeat returns the damage that lengthens a list with copies of its entries. These get other ids, keys and sites.
func repeat(length int) func(*vandal, reflect.Value) {
	return func(d *vandal, v reflect.Value) {
		if v.Len() == 0 {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		}

		for i := 0; v.Len() < length; i++ {
			entry := reflect.New(v.Type().Elem())
			text, _ := json.Marshal(v.Index(i).Interface())
			if d.room -= len(text); d.room < 0 || json.Unmarshal(text, entry.Interface()) != nil {
				break
			}

			distinguish(entry.Elem(), v.Len())
			v.Set(reflect.Append(v, entry.Elem()))
		}
	}
}

// distinguish gives the nth entry of a list an identity of its own.
func distinguish(entry reflect.Value, n int) {
	if entry.Kind() != reflect.Struct {
		return
	}

	for name, value := range map[string]any{"ID": uint32(n + 1), "Number": n, "Key": fmt.Sprint("k", n), "Site": fmt.Sprint("s", n%16)} {
		if f := entry.FieldByName(name); f.CanSet() && f.Type() == reflect.TypeOf(value) {
			f.Set(reflect.ValueOf(value))
		}
	}
}

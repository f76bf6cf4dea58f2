package instants

import (
	"reflect"
	"slices"
	"time"
)

// Moves has the present value of times that were moved, by each of their earlier values in nanoseconds since 1970.
type Moves map[int64]time.Time

// Of returns the present value of a time.
func (m Moves) Of(t time.Time) time.Time {
	if moved, ok := m[t.UnixNano()]; ok {
		return moved
	}

	return t
}

// Then returns the Moves after some times are changed once more. It forgets all other times, and does not change m.
func (m Moves) Then(times []time.Time, change func(time.Time) time.Time) Moves {
	next := Moves{}
	for first, t := range m {
		if slices.ContainsFunc(times, t.Equal) {
			next[first] = change(t).Round(0)
		}
	}

	for _, t := range times {
		if moved := change(t).Round(0); !t.IsZero() && !moved.Equal(t) {
			next[t.UnixNano()] = moved
		}
	}

	return next
}

// ChangeAll changes all times but zero ones in the exported fields of what a pointer or a slice refers to.
func ChangeAll(value any, change func(time.Time) time.Time) {
	changeAll(reflect.ValueOf(value), change)
}

func changeAll(v reflect.Value, change func(time.Time) time.Time) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			changeAll(v.Elem(), change)
		}
	case reflect.Slice:
		for i := range v.Len() {
			changeAll(v.Index(i), change)
		}
	case reflect.Struct:
		if t, ok := reflect.TypeAssert[time.Time](v); ok {
			if !t.IsZero() && v.CanSet() {
				v.Set(reflect.ValueOf(change(t)))
			}
			return
		}
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				changeAll(v.Field(i), change)
			}
		}
	}
}

package format

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"
)

// Text is a sentence that is formatted when it is read. The judge runs up to 40 times a second, and nobody reads most of its Reports.
// The zero value is the empty text. In JSON a Text is a string.
type Text struct {
	format string
	args   []any
}

// Textf returns the text that fmt.Sprintf makes of format and args, except that durations are formatted by Time. The arguments must not
// change afterwards.
func Textf(format string, args ...any) Text {
	if false {
		_ = fmt.Sprintf(format, args...) // makes go vet check the callers
	}
	return Text{format, args}
}

// TextOf returns s as a Text.
func TextOf(s string) Text {
	if s == "" {
		return Text{}
	}
	return Textf("%s", s)
}

// Addf appends to t, with the arguments of Textf. Copies of t do not change.
func (t *Text) Addf(format string, args ...any) {
	more := Textf(format, args...)
	*t = Text{t.format + more.format, append(slices.Clip(t.args), more.args...)}
}

// IsZero reports whether t is the zero value.
func (t Text) IsZero() bool { return t.format == "" }

// Equal reports whether t and u have the same text.
func (t Text) Equal(u Text) bool { return t.String() == u.String() }

// String formats t.
func (t Text) String() string {
	args := make([]any, len(t.args))
	for i, a := range t.args {
		args[i] = readable(a)
	}
	return fmt.Sprintf(t.format, args...)
}

// MarshalText writes String.
func (t Text) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText reads what MarshalText wrote.
func (t *Text) UnmarshalText(b []byte) error {
	*t = TextOf(string(b))
	return nil
}

// Values are named values that are formatted when they are read, like the arguments of a Text. In JSON they are an object of strings.
type Values map[string]any

// Strings formats all values.
func (v Values) Strings() map[string]string {
	out := make(map[string]string, len(v))
	for name, value := range v {
		out[name] = fmt.Sprint(readable(value))
	}
	return out
}

// MarshalJSON writes Strings.
func (v Values) MarshalJSON() ([]byte, error) { return json.Marshal(v.Strings()) }

// UnmarshalJSON reads an object of strings.
func (v *Values) UnmarshalJSON(b []byte) error {
	var texts map[string]string
	if err := json.Unmarshal(b, &texts); err != nil {
		return err
	}
	*v = make(Values, len(texts))
	for name, text := range texts {
		(*v)[name] = text
	}
	return nil
}

// Share is a ratio that is formatted by Percent.
type Share float64

// String returns s in percent.
func (s Share) String() string { return Percent(float64(s)) }

// readable formats a duration, and returns any other value as it is.
func readable(value any) any {
	switch d := value.(type) {
	case time.Duration:
		return Time(d)
	case Seconds:
		return Time(d.Duration())
	}
	return value
}

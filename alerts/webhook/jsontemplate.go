package webhook

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"text/template"
)

// This file runs a user's Go template on the fields of a JSON object.

// Template is a text/template in which an unknown field is an error, and the function json quotes a value.
type Template struct{ parsed *template.Template }

// ParseTemplate parses a template. Errors begin with its name.
func ParseTemplate(name, text string) (*Template, error) {
	parsed, err := template.New(name).Option("missingkey=error").Funcs(template.FuncMap{"json": toJSON}).Parse(text)
	if err != nil {
		return nil, err
	}

	return &Template{parsed}, nil
}

// Execute runs the template on an object, which is the JSON of a struct of a type. The template sees every field of
// that type: one that the JSON omits is false or empty.
func (t *Template) Execute(object []byte, of reflect.Type) ([]byte, error) {
	var fields map[string]any
	if err := json.Unmarshal(object, &fields); err != nil {
		return nil, err
	}
	addOmitted(fields, of)

	var out bytes.Buffer
	if err := t.parsed.Execute(&out, fields); err != nil {
		return nil, err
	}

	return out.Bytes(), nil
}

// The values of omitted fields. They have types of their own, so that json can omit them again.
type (
	omittedFlag bool
	omittedText string
)

// addOmitted adds the omitted fields to all objects in a decoded value of a type.
func addOmitted(value any, of reflect.Type) {
	for of.Kind() == reflect.Pointer || of.Kind() == reflect.Slice {
		of = of.Elem()
	}
	if of.Kind() != reflect.Struct {
		return
	}

	switch value := value.(type) {
	case []any:
		for _, element := range value {
			addOmitted(element, of)
		}

	case map[string]any:
		for field := range of.Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")

			switch inner, present := value[name]; {
			case name == "", name == "-":
			case present:
				addOmitted(inner, field.Type)
			case field.Type.Kind() == reflect.Bool:
				value[name] = omittedFlag(false)
			default:
				value[name] = omittedText("")
			}
		}
	}
}

func toJSON(value any) (string, error) {
	text, err := json.Marshal(withoutOmitted(value))

	return string(text), err
}

// withoutOmitted returns a value as it was before addOmitted. An omitted text by itself is null.
func withoutOmitted(value any) any {
	switch value := value.(type) {
	case omittedText:
		return nil

	case []any:
		list := make([]any, len(value))
		for i, element := range value {
			list[i] = withoutOmitted(element)
		}
		return list

	case map[string]any:
		object := map[string]any{}
		for name, field := range value {
			switch field.(type) {
			case omittedFlag, omittedText:
			default:
				object[name] = withoutOmitted(field)
			}
		}
		return object
	}

	return value
}

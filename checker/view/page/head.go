package page

import (
	"html/template"

	_ "embed"
)

// baseStyle is the style sheet with the colours, fonts and common elements of all pages.
//
//go:embed base.css
var baseStyle string

// Head returns the beginning of a page with its title and its style sheet. The page can load nothing, and run no script.
func Head(title string, style template.CSS) template.HTML {
	return template.HTML(`<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>` + template.HTMLEscapeString(title) + `</title>
<style>` + string(style) + `</style>`)
}

// NewTemplate returns an empty template for a page with the base style and some rules of its own. The page begins with
// {{head TITLE}}.
func NewTemplate(rules string) *template.Template {
	head := func(title string) template.HTML { return Head(title, template.CSS(baseStyle+rules)) }

	return template.New("").Funcs(template.FuncMap{"head": head})
}

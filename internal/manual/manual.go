// Package manual tells users where the pages of the manual are.
package manual

// root is the place that holds the folders docs and examples. The build of the Debian package sets it to the
// directory in which the package installs them.
var root = "https://github.com/quorumwatch/quorumwatch/blob/main"

// Page returns the file name or URL of a page, such as "alerts.md".
func Page(name string) string { return root + "/docs/" + name }

// Where returns a sentence for texts that cite pages in the short form, such as "docs/alerts.md".
func Where() string { return "The manual (docs/) begins at " + Page("README.md") }

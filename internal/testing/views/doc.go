// Package views has only tests. They give reports with extreme values to everything that shows the report of another
// program: status, top, the banner, preflight and the hub's page.
package views

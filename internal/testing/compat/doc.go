// Package compat tests that the working tree keeps its two promises: a program that follows the manual of the last
// release keeps working, also during an upgrade node by node, and what any release stored opens whole. It has no product
// code.
//
// testdata/releases.txt lists the releases. Their sources come from git's history.
package compat

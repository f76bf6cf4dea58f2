// Package rules is the second stage of a judge.Step: each rule turns facts into findings. A rule remembers nothing and
// changes nothing, so their order does not matter.
package rules

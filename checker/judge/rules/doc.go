// Package rules is the second stage of a judge.Step: each rule turns facts into findings. Rules keep no state and change nothing, so
// their order does not matter. A finding with a Cause is also a symptom, from which package incident opens incidents.
package rules

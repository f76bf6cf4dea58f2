package life

import (
	_ "embed"

	"github.com/quorumwatch/quorumwatch/internal/testing/scenario"
)

//go:embed testdata/known.yaml
var known string

// Known returns the short lives in which a released version has mixed up faults, or has paged planned work.
func Known() []Life { return scenario.MustReadCases[Life](known) }

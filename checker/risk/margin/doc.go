// Package margin computes how close the running ring is to losing its token. It is pure.
//
// Live simulates the ring with package checker/risk/model on the network that the probes measure, and returns a Margin.
package margin

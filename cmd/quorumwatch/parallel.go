package main

import "runtime"

// onAllCPUs is a whatif.Parallel. It starts a piece for each CPU, and another one whenever it has taken a result.
func onAllCPUs(n int, piece func(i int) (take func() bool)) {
	var running []chan func() bool

	for next, more := 0, true; len(running) > 0 || more && next < n; {
		if more && next < n && len(running) < runtime.GOMAXPROCS(0) {
			done := make(chan func() bool, 1)
			go func(i int) { done <- piece(i) }(next)
			running, next = append(running, done), next+1
			continue
		}

		take := <-running[0]
		running, more = running[1:], more && take()
	}
}

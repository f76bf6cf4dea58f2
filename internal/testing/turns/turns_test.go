package turns

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestTasksOfOneInstantRunInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		order, began := Start(t), time.Now()

		var ran []string
		for _, node := range []uint32{2, 1} {
			for _, task := range []string{"probes", "judge"} {
				go func() {
					time.Sleep(time.Second)
					order.Take(node, task)
					ran = append(ran, fmt.Sprint(node, " ", task, " at ", time.Since(began)))
				}()
			}
		}

		time.Sleep(time.Second)
		order.Settle()
		if want := []string{"1 judge at 1s", "1 probes at 1s", "2 judge at 1s", "2 probes at 1s"}; !slices.Equal(ran, want) {
			t.Errorf("got %q, want %q", ran, want)
		}
	})
}

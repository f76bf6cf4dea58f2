package mesh

import (
	"encoding/binary"
	"strings"
	"time"
)

// Queue is a queue in which the author's packets wait on one link. Its Troubles say on which paths.
type Queue struct {
	Link int
	Wait time.Duration
	Own  bool   // It is that of the author's own port.
	Port string // the name of that port; "": unknown

	Task    string        // what loads the network on the author's node; "": nothing is known
	TaskFor time.Duration // how long that has run
}

const (
	tagQueue = 20

	maxQueues    = 8  // one for each link
	maxQueueText = 80 // port and task

	// queueSeparator is a character that Linux does not allow in the name of an interface.
	queueSeparator = "/"
)

func (q Queue) encode() []byte {
	r := []byte{flags(q.Own), byte(q.Link)}
	r = binary.BigEndian.AppendUint16(r, pack(q.Wait))
	r = binary.BigEndian.AppendUint16(r, pack(q.TaskFor))

	text := decoder{data: []byte(q.Port + queueSeparator + q.Task)}
	if names := text.text(maxQueueText); !text.invalid { // Readers would refuse the whole PeerStatus.
		r = append(r, names...)
	}
	return r
}

func (d *decoder) queue() Queue {
	q := Queue{Own: d.byte()&1 != 0, Link: int(d.byte()), Wait: unpack(d.uint16()), TaskFor: unpack(d.uint16())}
	q.Port, q.Task, _ = strings.Cut(d.text(maxQueueText), queueSeparator)

	return q
}

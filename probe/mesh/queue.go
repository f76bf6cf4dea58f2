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

	// Rate is what that task sends, in KiB/s, and Load its kind. Both are zero if the rate is unknown.
	Rate uint32
	Load string
}

const (
	tagQueue     = 20
	tagQueueRate = 23

	maxQueues    = 8  // one for each link
	maxQueueText = 80 // port and task
	maxLoad      = 16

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

// encodeRate returns the record of the rate. It follows that of its queue.
func (q Queue) encodeRate() []byte {
	if q.Rate == 0 {
		return nil
	}

	return append(binary.BigEndian.AppendUint32([]byte{byte(q.Link)}, q.Rate), printable(q.Load, maxLoad)...)
}

// queueRate reads such a record into its queue, if the PeerStatus has that.
func (d *decoder) queueRate(queues []Queue) {
	link, rate, load := int(d.byte()), d.uint32(), d.text(maxLoad)

	if last := len(queues) - 1; last >= 0 && queues[last].Link == link && rate > 0 {
		queues[last].Rate, queues[last].Load = rate, printable(load, maxLoad)
	}
}

package mesh

import (
	"encoding/binary"
	"math"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/probe/counters"
)

// Trouble describes a problem of one of the author's paths in more detail than its State.
type Trouble struct {
	Node  uint32
	Link  int
	Cause uint8 // as numbered by package checker
}

// Incident is an open incident of the author. Side, Link and Host identify it.
type Incident struct {
	Side                []uint32 // ascending
	Link                int      // -1: all
	Host                bool
	Inside              bool // the paths between the nodes of Side are bad, too
	Cause               uint8
	Age                 time.Duration // since its first symptom
	LastEvidence        time.Duration // since the newest evidence
	Critical            bool          // there was critical evidence,
	Paged               time.Duration // this long ago
	RecoveryPeriod      time.Duration // how long it must stay quiet before it is closed
	CausesTokenTimeouts bool          // the author's own loss analysis expects its persistent fault to cause them
}

// Receiver is a destination for the notifications of the author's agent.
type Receiver struct {
	ID      uint32 // the same on every node
	Failing bool   // its last notification failed
}

// Notice is the last notification about an incident that a Receiver got, from any node.
type Notice struct {
	Receiver uint32
	Incident string // key under which the receiver was notified, at most maxKey bytes
	Severity uint8
	Over     bool
	Stands   bool          // the incident is open at the author
	Trying   bool          // the author is about to send another notification
	By       uint32        // node that sent it; 0: none was sent yet
	Stamp    uint32        // orders the notices of all nodes: seconds of the sender's clock, always above the previous one
	Ago      time.Duration // since it was sent

	HandedOver bool   // nobody has confirmed its delivery
	Phase      uint8  // of the downtime that it was about, at most 7; 0: none
	Thread     string // identifies the first notification at the receiver; left out if it does not fit
}

// Silence is a period without notifications.
type Silence struct {
	Stamp  uint32        // the newest wins; seconds of the clock of the node that set it; 0: no silence
	Left   time.Duration // rounded down to seconds
	Off    bool          // it was ended early
	Reason string        // at most maxReason bytes
}

// Additions to a PeerStatus are stored in units of four bytes, each encoded as a peer without links, which older readers
// skip. Together they form a list of records: a tag, a length and the content. Readers skip records with an unknown
// tag.
const (
	unitBytes   = 4
	tagPadding  = 0
	tagTrouble  = 1
	tagIncident = 2
	tagReceiver = 3
	tagNotice   = 4
	tagSilence  = 5
	tagCounter  = 6 // Agents of 0.7 also send 21, which is not read.

	tagThread     = 16
	tagMitigation = 41

	maxThread    = 120
	maxTroubles  = 32
	maxIncidents = 8
	maxSide      = 64
	maxReceivers = 16
	maxNotices   = 6 // per PeerStatus; the others take turns
	maxKey       = 100
	maxReason    = 80
	maxCounter   = 80 // owner and name
)

// appendAdditions appends the fields added after version 4, the most important first, as far as they fit into room
// bytes.
func appendAdditions(buf []byte, v PeerStatus, room int) []byte {
	var all []byte
	add := func(tag byte, content []byte) {
		if n := len(content); n > 0 && n <= math.MaxUint8 && unitsSize(len(all)+2+n) <= room {
			all = append(append(all, tag, byte(n)), content...)
		}
	}
	add(tagWatchdog, v.Watchdog.encode())
	for _, i := range v.Incidents[:min(len(v.Incidents), maxIncidents)] {
		add(tagIncident, i.encode())
	}
	add(tagDevice, v.Device.encode())
	add(tagDisk, v.Disk.encode())
	if v.Cabling.urgent(v.Sequence) {
		add(tagCabling, v.Cabling.encode())
	}
	add(tagSilence, v.Silence.encode())
	for _, r := range v.Receivers[:min(len(v.Receivers), maxReceivers)] {
		add(tagReceiver, append(binary.BigEndian.AppendUint32(nil, r.ID), flags(r.Failing)))
	}
	for _, n := range inTurn(v.Notices, v.Sequence) {
		add(tagNotice, n.encode())
	}
	if v.MitigationStep > 0 {
		add(tagMitigation, binary.BigEndian.AppendUint32([]byte{v.MitigationStep}, v.MitigationFile))
	}
	for _, t := range v.Troubles[:min(len(v.Troubles), maxTroubles)] {
		add(tagTrouble, append(binary.AppendUvarint(nil, uint64(t.Node)), byte(t.Link), t.Cause))
	}
	for _, q := range v.Queues[:min(len(v.Queues), maxQueues)] {
		add(tagQueue, q.encode())
		add(tagQueueRate, q.encodeRate())
	}
	for _, r := range v.Rises[:min(len(v.Rises), maxRises)] {
		add(tagRise, r.encode())
	}
	for _, e := range v.Acknowledged[:min(len(v.Acknowledged), maxAcknowledged)] {
		add(tagAcknowledged, encodeAcknowledged(e))
	}
	for _, c := range v.Counters[:min(len(v.Counters), counters.Most)] {
		if text := c.Owner + "|" + c.Name; len(text) <= maxCounter {
			add(tagCounter, append(binary.AppendUvarint([]byte{c.Links}, c.Value), text...))
		}
	}
	for _, n := range inTurn(v.Notices, v.Sequence) {
		add(tagThread, n.encodeThread())
	}
	if !v.Cabling.urgent(v.Sequence) {
		add(tagCabling, v.Cabling.encode())
	}
	return appendUnits(buf, all)
}

// appendUnits appends records in units.
func appendUnits(buf, all []byte) []byte {
	for len(all)%unitBytes != 0 {
		all = append(all, tagPadding)
	}
	for ; len(all) > 0; all = all[unitBytes:] {
		buf = append(binary.AppendUvarint(buf, uint64(binary.BigEndian.Uint32(all))), 0)
	}
	return buf
}

// unitsSize returns the maximum encoded size of n bytes of records.
func unitsSize(n int) int { return (n + unitBytes - 1) / unitBytes * (binary.MaxVarintLen32 + 1) }

// inTurn returns the first half of maxNotices, and a different part of the others for each sequence number.
func inTurn(all []Notice, sequence uint32) []Notice {
	const first = maxNotices / 2
	if len(all) <= maxNotices {
		return all
	}
	out, rest := slices.Clone(all[:first]), all[first:]
	for i := range maxNotices - first {
		out = append(out, rest[(uint64(sequence)*(maxNotices-first)+uint64(i))%uint64(len(rest))])
	}
	return out
}

// flags packs booleans into a byte, the first into the lowest bit.
func flags(set ...bool) (b byte) {
	for i, on := range set {
		if on {
			b |= 1 << i
		}
	}
	return b
}

func (i Incident) encode() []byte {
	if len(i.Side) > maxSide {
		return nil
	}
	r := []byte{flags(i.Host, i.Critical, i.Inside, i.CausesTokenTimeouts), byte(i.Link + 1), i.Cause}
	for _, d := range [...]time.Duration{i.Age, i.LastEvidence, i.Paged, i.RecoveryPeriod} {
		r = binary.BigEndian.AppendUint16(r, pack(d))
	}
	before := uint32(0)
	for _, n := range i.Side {
		r = binary.AppendUvarint(r, uint64(n-before))
		before = n
	}
	return r
}

func (n Notice) encode() []byte {
	if len(n.Incident) > maxKey {
		return nil
	}
	r := binary.BigEndian.AppendUint32([]byte{flags(n.Over, n.Stands, n.Trying, n.HandedOver) | n.Phase<<5, n.Severity}, n.Receiver)
	r = binary.BigEndian.AppendUint32(r, n.Stamp)
	r = binary.BigEndian.AppendUint16(r, pack(n.Ago))
	return append(binary.AppendUvarint(r, uint64(n.By)), n.Incident...)
}

// encodeThread returns the record of the notice's thread. It names the notice by its receiver and its key.
func (n Notice) encodeThread() []byte {
	readable := utf8.ValidString(n.Thread) && !strings.ContainsFunc(n.Thread, unicode.IsControl)
	if n.Thread == "" || !readable || len(n.Thread) > maxThread || len(n.Incident) > maxKey {
		return nil
	}

	r := binary.BigEndian.AppendUint32(nil, n.Receiver)
	r = append(r, byte(len(n.Incident)))
	return append(append(r, n.Incident...), n.Thread...)
}

// thread reads the record of a thread into its notice, if the PeerStatus has that.
func (d *decoder) thread(notices []Notice) {
	receiver := d.uint32()
	length := int(d.byte())
	if length > len(d.data) {
		d.short = true
		return
	}

	key := string(d.data[:length])
	d.data = d.data[length:]
	thread := d.text(maxThread)

	for i, n := range notices {
		if n.Receiver == receiver && n.Incident == key {
			notices[i].Thread = thread
		}
	}
}

func (s Silence) encode() []byte {
	if s.Stamp == 0 {
		return nil
	}
	r := binary.BigEndian.AppendUint32([]byte{flags(s.Off)}, s.Stamp)
	r = binary.AppendUvarint(r, uint64(max(s.Left, 0)/time.Second))
	return append(r, printable(s.Reason, maxReason)...)
}

// printable returns at most some bytes of a text, without the control characters that Decode rejects.
func printable(text string, most int) string {
	text = strings.ToValidUTF8(text[:min(len(text), most)], "")
	return strings.Join(strings.FieldsFunc(text, unicode.IsControl), " ")
}

// readAdditions decodes the output of appendAdditions.
func (v *PeerStatus) readAdditions(all []byte) error {
	for len(all) > 0 {
		tag := all[0]
		if tag == tagPadding {
			all = all[1:]
			continue
		}
		if len(all) < 2 || len(all) < 2+int(all[1]) {
			return ErrTruncated
		}
		d := decoder{data: all[2 : 2+int(all[1])]}
		all = all[2+int(all[1]):]
		switch tag {
		case tagTrouble:
			t := Trouble{Node: uint32(d.uvarint(math.MaxUint32)), Link: int(d.byte()), Cause: d.byte()}
			v.Troubles = append(v.Troubles, t)
		case tagQueue:
			v.Queues = append(v.Queues, d.queue())
		case tagQueueRate:
			d.queueRate(v.Queues)
		case tagRise:
			v.Rises = append(v.Rises, d.rise())
		case tagIncident:
			v.Incidents = append(v.Incidents, d.incident())
		case tagReceiver:
			v.Receivers = append(v.Receivers, Receiver{ID: d.uint32(), Failing: d.byte()&1 != 0})
		case tagNotice:
			v.Notices = append(v.Notices, d.notice())
		case tagThread:
			d.thread(v.Notices)
		case tagWatchdog:
			v.Watchdog = d.watchdog()
		case tagDevice:
			v.Device = d.device()
		case tagCabling:
			v.Cabling = d.cabling()
		case tagDisk:
			v.Disk = d.disk()
		case tagInventory:
			v.Inventory = d.inventory()
		case tagPiece:
			d.piece(&v.Inventory)
		case tagSilence:
			v.Silence = Silence{Off: d.byte()&1 != 0, Stamp: d.uint32(), Left: d.duration(time.Second)}
			v.Silence.Reason = d.text(maxReason)
		case tagMitigation:
			if step, file := d.byte(), d.uint32(); step > 0 {
				v.MitigationStep, v.MitigationFile = step, file
			}
		case tagAcknowledged:
			v.Acknowledged = append(v.Acknowledged, d.acknowledged())
		case tagCounter:
			c := counters.Counter{Links: d.byte(), Value: d.uvarint(math.MaxUint64)}
			c.Owner, c.Name, _ = strings.Cut(d.text(maxCounter), "|")
			v.Counters = append(v.Counters, c)
		}
		switch {
		case d.invalid, len(v.Troubles) > maxTroubles, len(v.Queues) > maxQueues, len(v.Rises) > maxRises,
			len(v.Incidents) > maxIncidents, len(v.Receivers) > maxReceivers, len(v.Notices) > maxNotices,
			len(v.Counters) > counters.Most, len(v.Acknowledged) > maxAcknowledged:
			return ErrInvalid
		case d.short:
			return ErrTruncated
		}
	}
	return nil
}

func (d *decoder) incident() Incident {
	set := d.byte()
	i := Incident{Host: set&1 != 0, Critical: set&2 != 0, Inside: set&4 != 0, CausesTokenTimeouts: set&8 != 0}
	i.Link, i.Cause = int(d.byte())-1, d.byte()
	i.Age, i.LastEvidence, i.Paged, i.RecoveryPeriod = unpack(d.uint16()), unpack(d.uint16()), unpack(d.uint16()), unpack(d.uint16())
	node := uint64(0)
	for len(d.data) > 0 && !d.short && !d.invalid {
		more := d.uvarint(math.MaxUint32)
		node += more
		if more == 0 || node > math.MaxUint32 || len(i.Side) == maxSide {
			d.invalid = true
			break
		}
		i.Side = append(i.Side, uint32(node))
	}
	return i
}

func (d *decoder) notice() Notice {
	set := d.byte()
	n := Notice{
		Over: set&1 != 0, Stands: set&2 != 0, Trying: set&4 != 0, HandedOver: set&8 != 0, Phase: set >> 5,
		Severity: d.byte(),
		Receiver: d.uint32(), Stamp: d.uint32(), Ago: unpack(d.uint16()), By: uint32(d.uvarint(math.MaxUint32)),
	}
	n.Incident = d.text(maxKey)
	return n
}

// text reads the remaining bytes, up to the given limit. The result is safe for logs and terminals.
func (d *decoder) text(most int) string {
	s := string(d.data)
	d.invalid = d.invalid || len(s) > most || !utf8.ValidString(s) || strings.ContainsFunc(s, unicode.IsControl)
	d.data = nil
	return s
}

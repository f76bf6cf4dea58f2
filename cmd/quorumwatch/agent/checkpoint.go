package agent

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/history/record"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// checkpoint is what has changed since the memory and the record were last written in full. It is written every few seconds
// during a fault. Both files are too large for that: a fault can last for weeks, and they are usually on the boot disk.
type checkpoint struct {
	// Memory is the whole memory as compressed JSON. It replaces only the file whose incidents have the time MemoryAfter.
	Memory      []byte    `json:"memory"`
	MemoryAfter time.Time `json:"memory_after"`

	// Record is a trace of the last minutes. It continues only the file that ends at RecordAfter.
	Record      []byte    `json:"record"`
	RecordAfter time.Time `json:"record_after"`
}

const (
	checkpointFile   = "checkpoint.json"
	checkpointFormat = 1

	// longestCheckpoint limits the record in a checkpoint. After this time, the whole record is written again.
	longestCheckpoint = 5 * time.Minute

	// maxMemorySize limits what a damaged checkpoint can unpack to.
	maxMemorySize = 64 << 20
)

// checkpointBase describes the files that this run has last written in full. Each time is zero until then.
type checkpointBase struct {
	memoryAt    time.Time
	recordStart time.Time // It identifies the record, which begins again if the probe interval changes.
	recordNext  int       // The file ends before this slot.
}

// continues reports whether a checkpoint is enough to store a snapshot of the record.
func (b checkpointBase) continues(snapshot *trace.Trace) bool {
	_, next := snapshot.Span()
	return b.recordStart.Equal(snapshot.Start) && snapshot.At(next-b.recordNext) < longestCheckpoint
}

// writeCheckpoint stores a memory and its recent record. The base must continue that record.
func (ms *memoryStore) writeCheckpoint(m *memory) error {
	var packed, tail bytes.Buffer
	if ms.packer == nil {
		ms.packer = gzip.NewWriter(nil)
	}
	z := ms.packer
	z.Reset(&packed)

	// Some paths of the stored record end earlier than others, because they were waiting for knet or for a peer.
	first, next := m.recent.Span()
	from := max(first, ms.base.recordNext-m.recent.SlotOf(2*record.Settled))

	if err := errors.Join(json.NewEncoder(z).Encode(m), z.Close(), trace.Encode(&tail, m.recent.Cut(from, next))); err != nil {
		return err
	}
	return ms.state.Save(checkpointFile, checkpointFormat, checkpoint{
		Memory: packed.Bytes(), MemoryAfter: ms.base.memoryAt,
		Record: tail.Bytes(), RecordAfter: m.recent.Start.Add(m.recent.At(ms.base.recordNext)),
	})
}

// withCheckpoint adds the checkpoint of an earlier run to what that run has written in full.
func (ms *memoryStore) withCheckpoint(s stored) stored {
	var c checkpoint
	err := ms.state.Load(checkpointFile, checkpointFormat, &c)
	if err == nil {
		err = errors.Join(c.updateMemory(s.memory), c.extendRecord(s.record))
	}

	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		ms.log.Warn().Err(err).Msg("the last minutes of the previous run are lost")
	}
	return s
}

// updateMemory replaces a memory, which may be nil, if the checkpoint is newer.
func (c *checkpoint) updateMemory(m *memory) error {
	if m == nil || !m.State.Incidents.At.Equal(c.MemoryAfter) {
		return nil
	}

	z, err := gzip.NewReader(bytes.NewReader(c.Memory))
	if err != nil {
		return err
	}
	text, err := io.ReadAll(io.LimitReader(z, maxMemorySize))
	if err != nil {
		return err
	}

	var newer memory
	if err := json.Unmarshal(text, &newer); err != nil {
		return err
	}
	*m = newer
	return m.dropIncomplete()
}

// extendRecord appends the last minutes to a record, which may be nil, if the checkpoint is newer.
func (c *checkpoint) extendRecord(t *trace.Trace) error {
	if t == nil {
		return nil
	}
	if _, next := t.Span(); t.Start.Add(t.At(next)).Sub(c.RecordAfter).Abs() >= t.Slot {
		return nil
	}

	tail, err := trace.Decode(bytes.NewReader(c.Record))
	if err == nil && !t.Extend(tail) {
		err = errors.New("the checkpoint does not continue the stored history")
	}
	return err
}

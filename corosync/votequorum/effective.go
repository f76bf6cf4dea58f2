package votequorum

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Effective returns c as votequorum uses it. Options that exclude each other are disabled, with a note for each. The
// error is the one with which votequorum would not start. The checks are those of votequorum_readconfig, in its order.
func (c Config) Effective() (Config, []string, error) {
	if len(c.NodeVotes) == 0 && c.ExpectedVotes == 0 {
		return c, nil, ErrNoVotes
	}
	if c.TwoNode && c.Device != nil {
		return c, nil, ErrTwoNodeDevice
	}
	var notes []string
	if c.AutoTieBreaker && !c.validTieBreaker() {
		c.AutoTieBreaker = false
		notes = append(notes, "auto_tie_breaker is ignored: auto_tie_breaker_node is neither lowest, highest nor a list of node ids")
	}
	if c.TwoNode && c.AutoTieBreaker {
		c.TwoNode = false
		notes = append(notes, "two_node is ignored: auto_tie_breaker excludes it")
	}
	if c.AutoTieBreaker && !c.WaitForAll && c.nodeSum()%2 != 0 {
		if c.LastManStanding {
			return c, notes, ErrTieBreakerLMS
		}
		c.AutoTieBreaker = false
		notes = append(notes, "auto_tie_breaker is ignored: an odd sum of votes needs wait_for_all with it")
	}
	if c.LastManStanding && slices.ContainsFunc(slices.Collect(maps.Values(c.NodeVotes)), func(v int) bool { return v > 1 }) {
		c.LastManStanding = false
		notes = append(notes, "last_man_standing is ignored: not all nodes have one vote")
	}
	if c.tracking() && c.ExpectedVotes > 0 {
		notes = append(notes, "expected_votes is ignored: the highest number of votes seen so far is used instead")
	}
	err := c.deviceError()
	if _, refusal := c.deviceAlgorithm(); refusal != "" && err == nil {
		notes = append(notes, "the QDevice never votes: "+refusal)
	}
	return c, notes, err
}

// Errors with which votequorum does not start (votequorum_readconfig, "configuration error: ...").
var (
	ErrNoVotes            = errors.New("neither a nodelist nor quorum.expected_votes")
	ErrTwoNodeDevice      = errors.New("two_node and quorum.device cannot be used together")
	ErrTieBreakerLMS      = errors.New("auto_tie_breaker and last_man_standing need wait_for_all with an odd sum of votes")
	ErrDeviceLMS          = errors.New("quorum.device and last_man_standing cannot be used together")
	ErrDeviceTieBreaker   = errors.New("quorum.device and auto_tie_breaker cannot be used together")
	ErrDeviceDownscale    = errors.New("quorum.device and allow_downscale cannot be used together")
	ErrDeviceVotesUnknown = errors.New("quorum.device.votes must be set with expected_votes or when not all nodes have one vote")
	ErrDeviceVotesHigh    = errors.New("quorum.device.votes is too high or expected_votes is too low")
)

func (c Config) deviceError() error {
	switch d := c.Device; {
	case d == nil:
		return nil
	case c.LastManStanding:
		return ErrDeviceLMS
	case c.AutoTieBreaker:
		return ErrDeviceTieBreaker
	case c.AllowDownscale:
		return ErrDeviceDownscale
	case d.Votes == 0 && (c.ExpectedVotes > 0 || c.nodeSum() != len(c.NodeVotes)):
		return ErrDeviceVotesUnknown
	case d.Votes > 0 && c.ExpectedVotes > 0 && c.ExpectedVotes-d.Votes < 2:
		return ErrDeviceVotesHigh
	}
	return nil
}

// tracking reports whether the highest expected votes are kept in a file, which allow_downscale implies.
func (c Config) tracking() bool { return c.ExpectedVotesTracking || c.AllowDownscale }

// startExpected is us->expected_votes after votequorum_readconfig. The device counts only if its votes are derived.
// With tracking, the value in the file replaces quorum.expected_votes, even if the file is empty.
func (c Config) startExpected(tracked int) int {
	expected := c.ExpectedVotes
	if c.tracking() {
		expected = tracked
	}
	if expected > 0 {
		return expected
	}
	if c.Device != nil && c.Device.Votes == 0 {
		return c.nodeSum() + c.DeviceVotes()
	}
	return c.nodeSum()
}

// Expected returns expected_votes once all nodes and the device have been present: quorum.expected_votes if it is set
// and not replaced by tracking, else the sum of the votes of the nodes and the device.
func (c Config) Expected() int {
	if c.ExpectedVotes > 0 && !c.tracking() {
		return c.ExpectedVotes
	}
	return c.nodeSum() + c.DeviceVotes()
}

// DeviceVotes returns the votes of the quorum device, or 0 without one. The default is one less than the votes of the
// nodes (votequorum_readconfig, "automatically calculate device votes").
func (c Config) DeviceVotes() int {
	switch {
	case c.Device == nil:
		return 0
	case c.Device.Votes > 0:
		return c.Device.Votes
	}
	return c.nodeSum() - 1
}

// Nodes returns the configured node ids, ascending.
func (c Config) Nodes() []uint32 { return slices.Sorted(maps.Keys(c.NodeVotes)) }

func (c Config) nodeSum() int {
	sum := 0
	for _, v := range c.NodeVotes {
		sum += v
	}
	return sum
}

// allOne reports whether every node has one vote.
func (c Config) allOne() bool {
	for _, v := range c.NodeVotes {
		if v != 1 {
			return false
		}
	}
	return true
}

func (c Config) votes(nodes []uint32) int {
	sum := 0
	for _, n := range nodes {
		sum += c.NodeVotes[n]
	}
	return sum
}

// validTieBreaker reports whether parse_atb_string accepts auto_tie_breaker_node.
func (c Config) validTieBreaker() bool {
	return slices.Contains([]string{"", "lowest", "highest"}, c.AutoTieBreakerNode) || len(c.tieBreakers()) > 0
}

// tieBreakers returns the node ids of an auto_tie_breaker_node list, up to the first invalid number, and none for
// lowest and highest (parse_atb_string).
func (c Config) tieBreakers() []uint32 {
	var ids []uint32
	for f := range strings.FieldsSeq(c.AutoTieBreakerNode) {
		digits := len(f) - len(strings.TrimLeft(f, "0123456789"))
		id, err := strconv.ParseUint(f[:digits], 10, 32)
		if err != nil || id == 0 {
			break
		}
		ids = append(ids, uint32(id))
		if digits < len(f) {
			break
		}
	}
	return ids
}

// heaviestFirst sorts nodes by the effect of their loss: by votes, and with equal votes the one that would win a tie
// first.
func (c Config) heaviestFirst(nodes []uint32) []uint32 {
	s := slices.Clone(nodes)
	list := c.tieBreakers()
	rank := func(n uint32) int {
		if i := slices.Index(list, n); i >= 0 {
			return i - len(list)
		}
		return 0
	}
	slices.SortFunc(s, func(a, b uint32) int {
		byID := cmp.Compare(a, b)
		if c.AutoTieBreakerNode == "highest" {
			byID = -byID
		}
		return cmp.Or(cmp.Compare(c.NodeVotes[b], c.NodeVotes[a]), cmp.Compare(rank(a), rank(b)), byID)
	})
	return s
}

package writes

import (
	"math"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/risk/model"
)

// This file estimates how long large packets stall the ring on a lossy link. The model of the ring has only small ones.
//
// Totem packs the messages that wait into packets of up to 64 KiB, and knet sends these in fragments. If one fragment is
// lost, the whole packet is sent again in the next token rotation. Every later write waits for it.

// Sizes in bytes.
const (
	largestPacket = 64 << 10

	// A fragment has usualFragment on an Ethernet link. After a link was down, knet uses leastFragment until it has discovered the MTU again.
	usualFragment = 1397
	leastFragment = 469

	// pvestatd sends guestStatus for each guest in one burst, and the HA manager's status grows by managerStatus with each guest.
	guestStatus   = 440
	managerStatus = 88

	// clusterLog is what each node sends whenever pmxcfs synchronizes, as after a reboot (clusterlog_get_state of logger.c).
	clusterLog = 128 << 10
)

// A burst is what pmxcfs sends at about the same time.
type burst struct {
	packets   int
	fragments float64 // of each packet
}

// statusBurst is what a cluster with one link sends every ten seconds.
func statusBurst(c model.Cluster) burst {
	bytes := managerStatus * c.AllGuests()
	for _, n := range c.Nodes {
		bytes = max(bytes, managerStatus*c.AllGuests()+guestStatus*n.Guests)
	}

	// With the default timers a lossy link goes down so often that its MTU stays at the minimum.
	fragment := leastFragment
	if c.Links[0].Timeouts.KeepsLossyLink() {
		fragment = usualFragment
	}

	return burst{len(c.Nodes), float64(min(bytes, largestPacket)) / float64(fragment)}
}

// syncBurst is what a cluster sends when a node returns. The link to that node has just come up.
func syncBurst(c model.Cluster) burst {
	bytes := clusterLog*len(c.Nodes) + (guestStatus+managerStatus)*c.AllGuests()

	return burst{bytes/largestPacket + 1, largestPacket / leastFragment}
}

// stall returns how long a burst takes to arrive at all nodes, on average. rotation is the time of the token around the
// ring if it is not lost.
func (b burst) stall(c model.Cluster, loss float64, rotation time.Duration) time.Duration {
	if c.SmallPackets || b.fragments <= 1 {
		return 0
	}

	// All packets are sent again in the same rotation, and half of the nodes are behind the lossy link. The last of n such
	// deliveries takes ln(n) + 0.58 times as many tries as one.
	deliveries := float64(b.packets) * math.Ceil(float64(len(c.Nodes))/2)
	tries := (math.Log(deliveries) + 0.58) / math.Pow(1-loss, b.fragments)

	// The token crosses the lossy link at least twice, and each loss of it costs one token_retransmit.
	eachTry := rotation.Seconds() + 2*loss/(1-loss)*c.Timeouts.TokenRetransmit.Seconds()

	return time.Duration(min(tries*eachTry, time.Hour.Seconds()) * float64(time.Second))
}

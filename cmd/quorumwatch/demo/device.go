package demo

import (
	"context"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync/sim"
	"github.com/quorumwatch/quorumwatch/probe/simnet"

	_ "embed"
)

// deviceConf has two sites, and a quorum device in place of the third.
//
//go:embed corosync-device.conf
var deviceConf []byte

// siteC is the site of the quorum device.
const siteC = 3

// deviceScenes returns the script for deviceConf. The tie-breaker prefers site a, which is why its path to the device matters.
func deviceScenes() script {
	dead := [2]simnet.Link{{Down: true}, {Down: true}}

	return script{
		{text: "the cluster is healthy: two sites, and a QDevice at a third location"},
		{after: 15 * time.Second, text: "site a loses its path to the QDevice; Corosync notices up to 16 s later", deviceLost: siteA},
		{after: 45 * time.Second, text: "the links between the sites fail: the QDevice gives its vote to site b", deviceLost: siteA, links: dead},
		{after: 70 * time.Second, text: "the links between the sites are back", deviceLost: siteA},
		{after: 90 * time.Second, text: "site a reaches the QDevice again"},
	}
}

// playDevice applies the script to the paths to the quorum device until ctx ends.
func (d *Demo) playDevice(ctx context.Context) error {
	for d.pause(ctx, d.setDevicePaths()) {
	}
	return nil
}

// setDevicePaths sets the paths of the present scene, and returns how long that still lasts.
func (d *Demo) setDevicePaths() time.Duration {
	since := time.Since(d.cluster.Start)
	scene, next := deviceScenes().at(since)

	for _, n := range d.cluster.Nodes {
		site := siteOf(n.Node)
		n.SetDevicePath(sim.DevicePath{Down: site == scene.deviceLost, Delay: delays(site, siteC)})
	}

	return next - since
}

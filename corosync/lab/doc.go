// Package lab runs a real Corosync cluster on one machine, with simulated network faults.
//
//	func TestMain(m *testing.M) {
//		lab.Main() // returns only in the test program itself
//		os.Exit(m.Run())
//	}
//
//	func TestCut(t *testing.T) {
//		lab.Require(t)
//		l, err := lab.New(t.Context(), lab.Spec{Sites: []lab.Site{{Name: "a", Nodes: 2}, {Name: "b", Nodes: 1}}})
//		...
//		defer l.Close()
//		err = l.Start(ctx)          // Corosync on all nodes
//		err = l.WaitFormed(ctx)     // one quorate membership
//		now, err := l.Hub().Now(), l.Hub().Add(impair.Rule{Name: "cut", From: []string{"a"}, To: []string{"b"}, Both: true, Blackout: true})
//	}
//
// # Nodes and network
//
// A node is a holder process, which is the init process of a PID namespace. It has separate network, mount, UTS and IPC
// namespaces and its own /dev/shm, /run, /sys, /proc, /var/lib, /etc/corosync, /var/log/corosync and /etc/hosts. So
// unmodified Corosync daemons, their tools and agents without configuration can run on many nodes at the same time.
//
// A link is one TUN device for each node. Addresses are 10.(50+L).SITE.NODE/16 and fd00:(50+L)::SITE:NODE/64, where sites
// and the nodes of a site are numbered from 1. The hub process forwards all packets and applies the rules of package
// impair, on one thread under SCHED_FIFO. It records its own delays; Lab.Quality reports whether a run was reliable.
//
// A quorum device (Spec.Device, StartDevice) is a corosync-qnetd in separate namespaces. With a Qdevice.Site its host
// is on link 0 as 10.50.250.1, and rules cut or impair the paths to it. Otherwise nodes reach it through their loopback
// interface, unless Qnetd.Reach blocks them.
//
// # Processes
//
// Holders and the hub are started from the same program, which must therefore call Main first. They end with it in any
// case: holders and the hub have a parent-death signal, a PID namespace ends with its init process, and network namespaces
// and TUN devices end with their last user. After a crash only the run directory remains; Clean removes it. Only one
// laboratory runs on a machine at a time (a lock in /run/quorumlab), because more than five or six nodes on two cores cause
// faults by themselves. Spec.Shared lifts that limit for clusters without agents.
//
// The package needs Linux, root, Corosync 3 and /dev/net/tun. It needs no tc, bridge, iptables or systemd.
package lab

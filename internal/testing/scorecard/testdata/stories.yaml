# Each story has a cluster, what happens when, and what people are told. `make scorecard CASE=NAME` tells one.
# The keys are the fields of Story, Case and fault.Fault, in lower case. Nodes count from 1 through the sites a, b and c.
# A fault without a link lies on all links.

- name: light-loss-on-a-spare
  kind: harmless
  cluster: {sites: [2, 1], links: 2}
  faults:
    - {from: 15s, until: 120s, what: loss, loss: 0.001, nodes: [3], link: 1}

- name: light-jitter
  kind: harmless
  cluster: {sites: [2, 1], links: 1}
  faults:
    - {from: 15s, until: 120s, what: hold, for: 60ms, every: 7s, nodes: [3]}

- name: reboot
  kind: planned-work
  quick: true
  cluster: {sites: [2, 1], links: 1}
  faults:
    - {from: 15s, until: 60s, what: reboot, nodes: [2]}
  tail: 45s

- name: one-percent
  kind: steady-loss
  quick: true
  cluster: {sites: [2, 1], links: 1}
  faults:
    - {from: 15s, until: 120s, what: loss, loss: 0.01, nodes: [3]}
  told: [{key: "3", kind: loss}]
  most: 2

- name: bad-cable
  kind: steady-loss
  cluster: {sites: [2, 1], links: 1}
  faults:
    - {from: 15s, until: 75s, what: loss, loss: 0.05, nodes: [2]}
  tail: 90s
  told: [{key: "2", kind: loss}]
  most: 4 # the warning, a page if it costs tokens, the end of that page, and the closing message

- name: own-queue
  kind: queue
  cluster: {sites: [2, 1], links: 1}
  faults:
    - {from: 15s, until: 85s, what: queue, wait: 300ms, atport: true, nodes: [1]}
  tail: 90s
  told: [{key: "1", kind: delay}]
  most: 2

- name: lossy-spare-is-needed
  kind: two-faults
  cluster: {sites: [2, 1], links: 2}
  faults:
    - {from: 40s, until: 80s, what: silence, nodes: [3], link: 0}
    - {from: 15s, until: 80s, what: loss, loss: 0.03, nodes: [3], link: 1}
  told: [{}]
  most: 3

- name: dropouts
  kind: dropouts
  cluster: {sites: [2, 1], links: 1}
  faults:
    - {from: 15s, until: 180s, what: silence, for: 2.2s, every: 45s, nodes: [3]}
  told: [{key: "3"}]
  most: 3

- name: corosync-stalls
  kind: corosync-stalls
  cluster: {sites: [2, 1], links: 1}
  faults:
    - {from: 15s, until: 19.5s, what: stall of Corosync, nodes: [2]}
  tail: 90s
  told: [{key: "2"}]
  most: 2

- name: hosts-stand-still
  kind: overloaded-hosts
  cluster: {sites: [2, 1], links: 1}
  faults:
    - {from: 15s, until: 80s, what: stall of the host, for: 4.5s, every: 30s, random: true, nodes: [1, 2, 3]}
  told: [{}]
  most: 12

- name: cut
  kind: cut
  quick: true
  cluster: {sites: [2, 1], links: 1}
  faults:
    - {from: 15s, until: 45s, what: silence, nodes: [3]}
  tail: 90s
  told: [{key: "3", kind: cut}]
  most: 6

- name: fence
  kind: cut-with-fence
  cluster: {sites: [2, 1], links: 1}
  armed: true
  faults:
    - {from: 15s, until: 100s, what: silence, nodes: [3]}
  deadlineat: 30s
  told: [{key: "3", kind: cut}]
  most: 7

# In these stories 0.7 has broken the rules that they keep.

- name: a-cable-returns-on-busy-hosts
  kind: outage-cut
  cluster: {sites: [3], links: 1}
  armed: true
  starved: true
  faults:
    - {from: 20s, until: 45s, what: silence, nodes: [3]}
  tail: 60s
  told:
    - {by: 25s, severity: critical, kind: cut}
    - {after: 45s, by: 60s, phase: recovered}
  never: [too unreliable for HA]
  most: 6
  keeps: ["true", no alarm after the repair, no early all-clear, taken back]

- name: all-guests-wait-for-ha
  kind: outage-cut
  cluster: {sites: [1, 1, 1], links: 1}
  armed: true
  bootafter: 30s
  faults:
    - {from: 15s, until: 130s, what: silence, nodes: [1, 2, 3], peers: [1, 2, 3]}
  tail: 170s
  told:
    - {by: 20s, severity: critical}
    - {after: 240s, says: guests are running again}
  most: 16
  keeps: ["true", taken back]

- name: the-emergency-step-is-taken
  kind: outage-line
  cluster: {sites: [2, 2], links: 2, device: {algorithm: ffsplit, tiebreaker: lowest}}
  nightly: true
  armed: true
  bootafter: 30s
  faults:
    - {from: 15s, until: 130s, what: loss, loss: 0.15, nodes: [3, 4], link: 0}
    - {from: 15s, until: 130s, what: jitter, wait: 70ms, spread: normal, step: 100ms, nodes: [3, 4], link: 0}
    - {from: 60s, until: 130s, what: silence, nodes: [3, 4], link: 1}
  reliefat: 66s
  told:
    - {by: 60s, severity: warning}
    - {after: 60s, by: 66s, severity: critical, says: repair link 1}
  never: [cmapctl, systemctl restart, othing needs repair]
  most: 8
  keeps: ["true"]

- name: nodes-boot-one-by-one-after-the-repair
  kind: outage-line
  seed: 5
  cluster: {sites: [2, 2], links: 2, device: {algorithm: ffsplit, tiebreaker: lowest}}
  nightly: true
  armed: true
  bootafter: 60s
  faults:
    - {from: 15s, until: 185s, what: loss, loss: 0.15, nodes: [3, 4], link: 0}
    - {from: 15s, until: 185s, what: jitter, wait: 70ms, spread: normal, step: 100ms, nodes: [3, 4], link: 0}
    - {from: 60s, until: 185s, what: silence, nodes: [3, 4], link: 1}
  tail: 220s
  told:
    - {by: 55s, severity: warning}
    - {after: 60s, by: 66s, severity: critical, says: repair link 1}
    - {after: 300s, says: guests are running again}
  never: [the network of, still missing]
  most: 9
  keeps: ["true", no early all-clear]

- name: the-agents-start-during-a-cut
  kind: outage-cut
  cluster: {sites: [3], links: 1}
  faults:
    - {from: 20s, until: 65s, what: silence, nodes: [3]}
    - {from: 15s, until: 50s, what: agent stopped, nodes: [1, 2, 3]}
  tail: 90s
  told:
    - {severity: critical, kind: cut}
    - {phase: ended, says: '(?s)no quorum for at least.*It lasted at least'}
  most: 6

- name: a-node-reboots-while-a-site-is-cut-off
  kind: outage-cut
  cluster: {sites: [3, 2], links: 1}
  faults:
    - {from: 15s, until: 130s, what: Corosync stopped, nodes: [4]}
    - {from: 21s, until: 85s, what: silence, nodes: [4, 5]}
    - {from: 34s, until: 59s, what: power off, nodes: [1]}
  tail: 10s
  told:
    - {by: 26s, severity: critical, kind: cut}
    - {after: 85s, phase: recovered}
  never: [site b is still missing]
  most: 12
  keeps: ["true", no early all-clear]

# In these stories the cluster has a separate management network.

- name: the-switch-dies
  kind: outage-cut
  cluster: {sites: [3], links: 1}
  armed: true
  management: works
  bootafter: 30s
  faults:
    - {from: 15s, until: 130s, what: silence, nodes: [1, 2, 3], peers: [1, 2, 3]}
    - {from: 15s, until: 133s, what: silence, nodes: [3]} # Its port comes up last.
  tail: 170s
  told:
    - {by: 18.5s, severity: critical, says: '(?s)all 3 nodes will .*check the switch of link 0.*seen by a1\.'}
    - {by: 24s, says: '(?s)no node has quorum.*check the switch of link 0'}
    - {after: 240s, says: '(?s)running again.*cause: the network of the whole cluster'}
  never: [if a switch has failed, check the power]
  most: 7
  keeps: ["true", taken back]

- name: a-site-is-cut-off-but-heard
  kind: outage-cut
  cluster: {sites: [2, 3], links: 1}
  armed: true
  management: works
  bootafter: 30s
  faults:
    - {from: 15s, until: 130s, what: silence, nodes: [1, 2]}
  tail: 90s
  told:
    - {by: 18.8s, severity: critical, says: '(?s)site a, which is still running.*repair the network between sites a and b.*seen by b1\.'}
    - {by: 25s, says: site a .*has no quorum}
  never: [check the power, reminder]
  most: 7
  keeps: ["true", taken back]

- name: a-node-loses-power
  kind: outage-cut
  cluster: {sites: [3], links: 1}
  armed: true
  management: works
  faults:
    - {from: 15s, until: 40s, what: power off, nodes: [1]}
  tail: 10s
  told:
    - {by: 18.5s, severity: critical, says: '(?s)start it if it is off.*management network'}
  never: [still running]
  most: 5
  keeps: ["true"]

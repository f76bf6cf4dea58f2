# Drills in which an agent was wrong once. The keys are the fields of Drill; a fault without a link lies on all.
# The seed only guides the administrator and Proxmox VE.

- name: loss is no certain cut
  seed: 7061
  cluster: {sites: [2, 1], links: 1}
  conduct: obeys
  steps:
    - {fault: {name: b1 | a1 a2 loses 20 %, parts: [{what: loss, loss: 0.2, nodes: [3], peers: [1, 2]}]}}

- name: a closed port is no broken path
  seed: 7075
  cluster: {sites: [2], links: 1, device: {algorithm: ffsplit, tiebreaker: highest}}
  armed: [1]
  conduct: obeys
  carriesout: start-or-repair
  steps:
    - {fault: {name: qnetd stops, parts: [{what: qnetd stopped}]}}
    - {after: 3.2s, fault: {name: a2 lose power, parts: [{what: silence, nodes: [2], peers: [1, 2]}, {what: no path to the device, nodes: [2]}, {what: power off, nodes: [2]}]}}

- name: a path dies inside the side that keeps quorum
  seed: 7010
  cluster: {sites: [6], links: 2}
  conduct: obeys
  steps:
    - {fault: {name: a6 lose power, parts: [{what: silence, nodes: [6], peers: [1, 2, 3, 4, 5, 6]}, {what: no path to the device, nodes: [6]}, {what: power off, nodes: [6]}]}}
    - {after: 2.3s, fault: {name: a4 | a1 is cut, parts: [{what: silence, nodes: [4], peers: [1]}]}}

- name: a repaired node stays outside the ring
  seed: 7035
  cluster: {sites: [1, 2, 1], links: 1}
  conduct: obeys
  steps:
    - {fault: {name: c1 | a1 b1 b2 is cut, parts: [{what: silence, nodes: [4], peers: [1, 2, 3]}]}}
    - {after: 5.5s, fault: {name: b2 | a1 b1 c1 is cut, parts: [{what: silence, nodes: [3], peers: [1, 2, 4]}]}}

- name: a node outside the ring is half reached
  seed: 9028
  cluster: {sites: [2, 1], links: 1}
  conduct: obeys
  steps:
    - {fault: {name: a1 | a2 b1 loses 60 %, parts: [{what: loss, loss: 0.6, nodes: [1], peers: [2, 3]}]}}
    - {fault: {name: a1 a2 lose all lines, parts: [{what: silence, nodes: [1, 2], peers: [3]}, {what: no path to the device, nodes: [1, 2]}], at: [1, 2]}}

- name: a dead path that cost no member is repaired
  seed: 9039
  cluster: {sites: [6], links: 2}
  conduct: obeys
  steps:
    - {fault: {name: a2 | a4 is cut, parts: [{what: silence, nodes: [2], peers: [4]}]}}

- name: a bystander sees a node return
  seed: 9005
  cluster: {sites: [3, 3], links: 1, device: {algorithm: ffsplit, tiebreaker: lowest}}
  armed: [1, 2, 4]
  conduct: obeys
  steps:
    - {fault: {name: a3 | a2 is cut, parts: [{what: silence, nodes: [3], peers: [2]}]}}

- name: two cuts and a loss are no switch
  seed: 100020
  cluster: {sites: [2, 1, 1], links: 3, device: {algorithm: ffsplit, tiebreaker: lowest}}
  armed: [1, 2]
  conduct: obeys
  steps:
    - {fault: {name: a1 a2 | b1 on link 0 loses 5 %, parts: [{what: loss, loss: 0.05, nodes: [1, 2], peers: [3], link: 0}]}}
    - {after: 6.1s, fault: {name: c1 | a1 a2 is cut, parts: [{what: silence, nodes: [4], peers: [1, 2]}]}}
    - {after: 6.6s, fault: {name: b1 | a1 a2 c1 loses 60 %, parts: [{what: loss, loss: 0.6, nodes: [3], peers: [1, 2, 4]}]}}

- name: a forced node has a database of its own
  seed: 100022
  cluster: {sites: [2, 2, 1], links: 1}
  armed: [1, 2, 3, 5]
  conduct: does what is forbidden
  steps:
    - {fault: {name: b1 | a1 a2 b2 c1 is cut, parts: [{what: silence, nodes: [3], peers: [1, 2, 4, 5]}]}}

- name: a repaired line uncovers a dead path
  seed: 7143
  cluster: {sites: [2, 2], links: 1, device: {algorithm: ffsplit, tiebreaker: lowest}}
  armed: [1, 2, 3]
  conduct: obeys
  steps:
    - {fault: {name: b1 b2 | a1 a2 is cut, parts: [{what: silence, nodes: [3, 4], peers: [1, 2]}]}}
    - {after: 5.8s, fault: {name: a1 lose all lines, parts: [{what: silence, nodes: [1], peers: [2, 3, 4]}, {what: no path to the device, nodes: [1]}], at: [1]}}

- name: loss on the last link is no lost contact
  seed: 200086
  cluster: {sites: [1, 2], links: 2}
  conduct: obeys
  steps:
    - {fault: {name: Corosync is killed on a1, parts: [{what: Corosync killed, nodes: [1]}]}}
    - {after: 7.3s, fault: {name: b1 | a1 b2 on link 0 is cut, parts: [{what: silence, nodes: [2], peers: [1, 3], link: 0}]}}
    - {fault: {name: b2 | a1 b1 on link 1 loses 20 %, parts: [{what: loss, loss: 0.2, nodes: [3], peers: [1, 2], link: 1}]}}

- name: countdowns come and go under loss
  seed: 300009
  cluster: {sites: [3, 3], links: 1}
  armed: [1, 2, 3, 4, 5, 6]
  conduct: does what is forbidden
  steps:
    - {fault: {name: a1 | a2 a3 b1 b2 b3 loses 20 %, parts: [{what: loss, loss: 0.2, nodes: [1], peers: [2, 3, 4, 5, 6]}]}}

- name: a repair beside loss saves nobody for sure
  seed: 300115
  cluster: {sites: [5], links: 1, device: {algorithm: lms, tiebreaker: lowest}}
  armed: [1, 3, 4, 5]
  conduct: obeys
  steps:
    - {fault: {name: a3 | a1 a2 a4 a5 is cut, parts: [{what: silence, nodes: [3], peers: [1, 2, 4, 5]}]}}
    - {after: 7.6s, fault: {name: a5 | a1 a2 a3 a4 loses 20 %, parts: [{what: loss, loss: 0.2, nodes: [5], peers: [1, 2, 3, 4]}]}}

- name: links that knet drops confirm no cut
  seed: 300315
  cluster: {sites: [1, 4], links: 2, unnamed: true}
  armed: [2, 3]
  conduct: forces quorum
  steps:
    - {fault: {name: b4 | b1 is cut, parts: [{what: silence, nodes: [5], peers: [2]}]}}
    - {after: 7.1s, fault: {name: a1 | b1 b2 b3 b4 on link 1 is cut, parts: [{what: silence, nodes: [1], peers: [2, 3, 4, 5], link: 1}]}}
    - {after: 18.5s, fault: {name: b1 | a1 b2 b3 b4 loses 20 %, parts: [{what: loss, loss: 0.2, nodes: [2], peers: [1, 3, 4, 5]}]}}

- name: a repair uncovers loss
  seed: 200091
  cluster: {sites: [2, 2], links: 1}
  armed: [2, 3, 4]
  conduct: does what is forbidden
  steps:
    - {fault: {name: b2 lose all lines, parts: [{what: silence, nodes: [4], peers: [1, 2, 3]}, {what: no path to the device, nodes: [4]}], at: [4]}}
    - {fault: {name: a1 | a2 b1 b2 loses 60 %, parts: [{what: loss, loss: 0.6, nodes: [1], peers: [2, 3, 4]}]}}

- name: the preferred link loses beside a cut
  seed: 600187
  cluster: {sites: [2, 2, 2], links: 3}
  armed: [2, 3, 4, 5, 6]
  conduct: obeys
  steps:
    - {fault: {name: c1 c2 | a1 a2 b1 b2 is cut, parts: [{what: silence, nodes: [5, 6], peers: [1, 2, 3, 4]}]}}
    - {after: 12.7s, fault: {name: b1 b2 | a1 a2 on link 0 loses 60 %, parts: [{what: loss, loss: 0.6, nodes: [3, 4], peers: [1, 2], link: 0}]}}

- name: a stopped Corosync hides loss
  seed: 600107
  cluster: {sites: [3, 2], links: 1, unnamed: true}
  armed: [1, 2, 4, 5]
  conduct: does what is forbidden
  steps:
    - {fault: {name: Corosync is killed on a2, parts: [{what: Corosync killed, nodes: [2]}]}}
    - {fault: {name: a2 | a1 a3 b1 b2 loses 20 %, parts: [{what: loss, loss: 0.2, nodes: [2], peers: [1, 3, 4, 5]}]}}

- name: a node that answers may yet join
  seed: 300015
  cluster: {sites: [1, 2], links: 1}
  armed: [1, 2, 3]
  conduct: does what is forbidden
  steps:
    - {fault: {name: a1 | b1 b2 is cut, parts: [{what: silence, nodes: [1], peers: [2, 3]}]}}
    - {after: 11.8s, fault: {name: b2 | b1 is cut, parts: [{what: silence, nodes: [3], peers: [2]}]}}

- name: the all-clear names who is missing
  seed: 300081
  cluster: {sites: [1, 5], links: 1, device: {algorithm: ffsplit, tiebreaker: highest}}
  armed: [1, 2, 3, 4, 5, 6]
  conduct: obeys
  steps:
    - {fault: {name: Corosync is killed on b3, parts: [{what: Corosync killed, nodes: [4]}]}}
    - {fault: {name: b4 lose power, parts: [{what: silence, nodes: [5], peers: [1, 2, 3, 4, 5, 6]}, {what: no path to the device, nodes: [5]}, {what: power off, nodes: [5]}]}}

- name: a returning node widens no cut
  seed: 200060
  cluster: {sites: [2, 2, 2], links: 2}
  armed: [2, 5, 6]
  conduct: does what is forbidden
  steps:
    - {fault: {name: b2 | a1 a2 b1 c1 c2 on link 1 is cut, parts: [{what: silence, nodes: [4], peers: [1, 2, 3, 5, 6], link: 1}]}}
    - {after: 6.3s, fault: {name: Corosync is stopped on a2, parts: [{what: Corosync stopped, nodes: [2]}]}}
    - {fault: {name: c1 | b1 is cut, parts: [{what: silence, nodes: [5], peers: [3]}]}}

- name: only the others hear a countdown
  seed: 200090
  cluster: {sites: [2, 3], links: 3, unnamed: true}
  armed: [1, 2, 4, 5]
  conduct: does what is forbidden
  steps:
    - {fault: {name: Corosync is stopped on b2, parts: [{what: Corosync stopped, nodes: [4]}]}}
    - {after: 8.9s, fault: {name: a2 | b2 is cut, parts: [{what: silence, nodes: [2], peers: [4]}]}}

- name: countdowns come into sight with the repair
  seed: 300136
  cluster: {sites: [3, 3], links: 3}
  armed: [1, 2, 3, 4, 5]
  conduct: obeys
  steps:
    - {fault: {name: a2 | a1 is cut, parts: [{what: silence, nodes: [2], peers: [1]}]}}

- name: the device votes for one side
  seed: 300190
  cluster: {sites: [3, 3], links: 3, device: {algorithm: lms, tiebreaker: highest}, unnamed: true}
  conduct: obeys
  steps:
    - {fault: {name: b3 lose power, parts: [{what: silence, nodes: [6], peers: [1, 2, 3, 4, 5, 6]}, {what: no path to the device, nodes: [6]}, {what: power off, nodes: [6]}]}}
    - {after: 7.7s, fault: {name: a1 a2 a3 | b1 b2 b3 is cut, parts: [{what: silence, nodes: [1, 2, 3], peers: [4, 5, 6]}]}}

- name: the last node has lost the others one by one
  seed: 300223
  cluster: {sites: [2, 1], links: 1}
  conduct: does what is forbidden
  steps:
    - {fault: {name: a1 a2 | b1 is cut, parts: [{what: silence, nodes: [1, 2], peers: [3]}]}}
    - {after: 3.5s, fault: {name: b1 lose power, parts: [{what: silence, nodes: [3], peers: [1, 2, 3]}, {what: no path to the device, nodes: [3]}, {what: power off, nodes: [3]}]}}

- name: a clean stop costs one member its quorum
  seed: 300262
  cluster: {sites: [5], links: 1, device: {algorithm: lms, tiebreaker: highest}}
  conduct: does what is forbidden
  steps:
    - {fault: {name: a2 lose the device, parts: [{what: no path to the device, nodes: [2]}]}}
    - {after: 5.9s, fault: {name: corosync-qdevice stops on a2, parts: [{what: qdevice stopped, nodes: [2]}]}}
    - {after: 1s, fault: {name: Corosync is stopped on a3, parts: [{what: Corosync stopped, nodes: [3]}]}}

- name: the other site has lost its power
  seed: 500150
  cluster: {sites: [1, 3], links: 1}
  armed: [1, 2, 3, 4]
  conduct: obeys
  steps:
    - {fault: {name: b1 b2 b3 lose power, parts: [{what: silence, nodes: [2, 3, 4], peers: [1, 2, 3, 4]}, {what: no path to the device, nodes: [2, 3, 4]}, {what: power off, nodes: [2]}, {what: power off, nodes: [3]}, {what: power off, nodes: [4]}]}}

- name: "the other node is off, and the device is gone"
  seed: 500041
  cluster: {sites: [2], links: 2, device: {algorithm: ffsplit, tiebreaker: lowest}, unnamed: true}
  armed: [1]
  conduct: obeys
  steps:
    - {fault: {name: a1 lose power, parts: [{what: silence, nodes: [1], peers: [1, 2]}, {what: no path to the device, nodes: [1]}, {what: power off, nodes: [1]}]}}
    - {fault: {name: a1 a2 lose the device, parts: [{what: no path to the device, nodes: [1, 2]}]}}

- name: a bystander counts down
  seed: 500107
  cluster: {sites: [2, 1, 1], links: 1, device: {algorithm: lms, tiebreaker: lowest}}
  armed: [1, 2, 3, 4]
  conduct: obeys
  steps:
    - {fault: {name: c1 | a1 a2 is cut, parts: [{what: silence, nodes: [4], peers: [1, 2]}]}}

- name: "a loss has ended, and a cut has not"
  seed: 500217
  cluster: {sites: [2, 4], links: 1, device: {algorithm: ffsplit, tiebreaker: lowest}}
  conduct: forces quorum
  steps:
    - {fault: {name: b1 b2 b3 b4 lose all lines, parts: [{what: silence, nodes: [3, 4, 5, 6], peers: [1, 2]}, {what: no path to the device, nodes: [3, 4, 5, 6]}], at: [3, 4, 5, 6]}}
    - {after: 3.5s, fault: {name: b1 | a1 a2 b2 b3 b4 loses 60 %, parts: [{what: loss, loss: 0.6, nodes: [3], peers: [1, 2, 4, 5, 6]}]}}

- name: a node joins without the device
  seed: 500299
  cluster: {sites: [3, 2], links: 1, device: {algorithm: lms, tiebreaker: lowest}, unnamed: true}
  armed: [1, 3, 4, 5]
  conduct: forces quorum
  steps:
    - {fault: {name: b2 lose power, parts: [{what: silence, nodes: [5], peers: [1, 2, 3, 4, 5]}, {what: no path to the device, nodes: [5]}, {what: power off, nodes: [5]}]}}
    - {after: 9.4s, fault: {name: a1 a2 a3 | b1 b2 is cut, parts: [{what: silence, nodes: [1, 2, 3], peers: [4, 5]}]}}
    - {after: 8.7s, fault: {name: corosync-qdevice stops on b1, parts: [{what: qdevice stopped, nodes: [4]}]}}

- name: nodes that were off have had no quorum
  seed: 600002
  cluster: {sites: [2, 1], links: 2, unnamed: true}
  conduct: forces quorum
  steps:
    - {fault: {name: a1 | a2 b1 on link 0 is cut, parts: [{what: silence, nodes: [1], peers: [2, 3], link: 0}]}}
    - {after: 17.5s, fault: {name: a1 a2 lose power, parts: [{what: silence, nodes: [1, 2], peers: [1, 2, 3]}, {what: no path to the device, nodes: [1, 2]}, {what: power off, nodes: [1]}, {what: power off, nodes: [2]}]}}

- name: no incident has a split that changes
  seed: 600210
  cluster: {sites: [2, 4], links: 1, unnamed: true}
  conduct: does what is forbidden
  steps:
    - {fault: {name: a2 | b2 is cut, parts: [{what: silence, nodes: [2], peers: [4]}]}}
    - {after: 13.7s, fault: {name: b3 | b4 is cut, parts: [{what: silence, nodes: [5], peers: [6]}]}}

- name: an unknown site loses its power
  seed: 300383
  cluster: {sites: [2, 1], links: 1, unnamed: true}
  conduct: obeys
  steps:
    - {fault: {name: a1 a2 | b1 is cut, parts: [{what: silence, nodes: [1, 2], peers: [3]}]}}
    - {fault: {name: a1 a2 lose power, parts: [{what: silence, nodes: [1, 2], peers: [1, 2, 3]}, {what: no path to the device, nodes: [1, 2]}, {what: power off, nodes: [1]}, {what: power off, nodes: [2]}]}}

- name: the vote returns to one node after the other
  seed: 600290
  cluster: {sites: [2, 2], links: 1, device: {algorithm: ffsplit, tiebreaker: lowest}}
  armed: [1, 2, 3, 4]
  conduct: obeys the warning
  steps:
    - {fault: {name: b2 lose power, parts: [{what: silence, nodes: [4], peers: [1, 2, 3, 4]}, {what: no path to the device, nodes: [4]}, {what: power off, nodes: [4]}]}}
    - {after: 7.6s, fault: {name: a1 a2 lose all lines, parts: [{what: silence, nodes: [1, 2], peers: [3, 4]}, {what: no path to the device, nodes: [1, 2]}], at: [1, 2]}}

- name: a node outside the ring counts a member that is off
  seed: 700256
  cluster: {sites: [4, 2], links: 2, device: {algorithm: ffsplit, tiebreaker: lowest}}
  armed: [1, 3, 4, 5, 6]
  conduct: does what is forbidden
  steps:
    - {fault: {name: a3 | a1 is cut, parts: [{what: silence, nodes: [3], peers: [1]}]}}
    - {after: 100ms, fault: {name: corosync-qdevice stops on a2, parts: [{what: qdevice stopped, nodes: [2]}]}}
    - {after: 12.9s, fault: {name: a1 a2 a3 a4 | b1 b2 is cut, parts: [{what: silence, nodes: [1, 2, 3, 4], peers: [5, 6]}]}}

- name: a dead pair beside the cut of a link
  seed: 700128
  cluster: {sites: [2, 1, 1], links: 3, device: {algorithm: ffsplit, tiebreaker: lowest}}
  conduct: obeys
  steps:
    - {fault: {name: a2 | b1 is cut, parts: [{what: silence, nodes: [2], peers: [3]}]}}
    - {fault: {name: c1 | a1 a2 b1 on link 1 is cut, parts: [{what: silence, nodes: [4], peers: [1, 2, 3], link: 1}]}}

- name: a dead pair beside a node that is cut off
  seed: 700135
  cluster: {sites: [3, 2], links: 1}
  armed: [3, 4, 5]
  conduct: obeys the warning
  steps:
    - {fault: {name: b1 | b2 is cut, parts: [{what: silence, nodes: [4], peers: [5]}]}}
    - {after: 3.6s, fault: {name: a3 lose all lines, parts: [{what: silence, nodes: [3], peers: [1, 2, 4, 5]}, {what: no path to the device, nodes: [3]}], at: [3]}}

- name: a node that leaves joins one that was outside
  seed: 820212
  cluster: {sites: [2, 1], links: 2}
  conduct: does what is forbidden
  steps:
    - {fault: {name: a2 | a1 is cut, parts: [{what: silence, nodes: [2], peers: [1]}]}}
    - {after: 13.4s, fault: {name: a2 | b1 is cut, parts: [{what: silence, nodes: [2], peers: [3]}]}}

- name: a ring that cannot settle is told once
  seed: 800200
  cluster: {sites: [2, 2, 2], links: 1, device: {algorithm: ffsplit, tiebreaker: lowest}}
  armed: [1, 2, 3, 5, 6]
  conduct: obeys
  steps:
    - {fault: {name: b1 | a2 is cut, parts: [{what: silence, nodes: [3], peers: [2]}]}}

- name: members lose the vote of the device together
  seed: 800028
  cluster: {sites: [3, 3], links: 2, device: {algorithm: ffsplit, tiebreaker: highest}, unnamed: true}
  conduct: does what is forbidden
  steps:
    - {fault: {name: b1 b2 b3 | a1 a2 a3 is cut, parts: [{what: silence, nodes: [4, 5, 6], peers: [1, 2, 3]}]}}
    - {after: 7.6s, fault: {name: a1 lose the device, parts: [{what: no path to the device, nodes: [1]}]}}

- name: one member keeps the vote of the device
  seed: 810153
  cluster: {sites: [2, 2, 2], links: 1, device: {algorithm: ffsplit, tiebreaker: lowest}}
  armed: [1, 2, 4, 6]
  conduct: does what is forbidden
  steps:
    - {fault: {name: a1 a2 | b1 b2 c1 c2 is cut, parts: [{what: silence, nodes: [1, 2], peers: [3, 4, 5, 6]}]}}
    - {after: 1.7s, fault: {name: c1 c2 lose the device, parts: [{what: no path to the device, nodes: [5, 6]}]}}
    - {after: 12.9s, fault: {name: a1 a2 lose the device, parts: [{what: no path to the device, nodes: [1, 2]}]}}

- name: an old vote of the device is no split brain
  seed: 800223
  cluster: {sites: [2, 2], links: 1, device: {algorithm: ffsplit, tiebreaker: lowest}}
  conduct: does what is forbidden
  steps:
    - {fault: {name: a1 a2 | b1 b2 loses 60 %, parts: [{what: loss, loss: 0.6, nodes: [1, 2], peers: [3, 4]}]}}
    - {after: 7.7s, fault: {name: a2 | b1 is cut, parts: [{what: silence, nodes: [2], peers: [3]}]}}
    - {after: 7s, fault: {name: a2 lose the device, parts: [{what: no path to the device, nodes: [2]}]}}

- name: a node is alone just as the line returns
  seed: 800197
  cluster: {sites: [1, 1], links: 1}
  armed: [2]
  conduct: obeys the warning
  steps:
    - {fault: {name: a1 lose all lines, parts: [{what: silence, nodes: [1], peers: [2]}, {what: no path to the device, nodes: [1]}], at: [1]}}

- name: a node boots into a side without quorum
  seed: 820170
  cluster: {sites: [3, 2], links: 1, device: {algorithm: lms, tiebreaker: highest}}
  armed: [3, 4, 5]
  conduct: does what is forbidden
  steps:
    - {fault: {name: a1 a2 a3 lose all lines, parts: [{what: silence, nodes: [1, 2, 3], peers: [4, 5]}, {what: no path to the device, nodes: [1, 2, 3]}], at: [1, 2, 3]}}
    - {after: 8.8s, fault: {name: b1 b2 lose the device, parts: [{what: no path to the device, nodes: [4, 5]}]}}
    - {fault: {name: a1 lose power, parts: [{what: silence, nodes: [1], peers: [1, 2, 3, 4, 5]}, {what: no path to the device, nodes: [1]}, {what: power off, nodes: [1]}]}}

- name: a booted node takes the cut for repaired
  seed: 800259
  cluster: {sites: [3, 3], links: 2, device: {algorithm: lms, tiebreaker: lowest}}
  armed: [1, 2, 3, 6]
  conduct: forces quorum
  steps:
    - {fault: {name: a1 a2 a3 | b1 b2 b3 is cut, parts: [{what: silence, nodes: [1, 2, 3], peers: [4, 5, 6]}]}}
    - {fault: {name: a1 a2 a3 b1 b2 b3 lose the device, parts: [{what: no path to the device, nodes: [1, 2, 3, 4, 5, 6]}]}}
    - {after: 7.4s, fault: {name: b2 lose power, parts: [{what: silence, nodes: [5], peers: [1, 2, 3, 4, 5, 6]}, {what: no path to the device, nodes: [5]}, {what: power off, nodes: [5]}]}}

- name: a lossy node is reset
  seed: 810110
  cluster: {sites: [3, 3], links: 3, device: {algorithm: ffsplit, tiebreaker: lowest}}
  armed: [1, 2, 3, 5, 6]
  conduct: obeys
  steps:
    - {fault: {name: a3 | a1 a2 b1 b2 b3 loses 60 %, parts: [{what: loss, loss: 0.6, nodes: [3], peers: [1, 2, 4, 5, 6]}]}}
    - {after: 7.7s, fault: {name: a2 | a1 a3 b1 b2 b3 on link 2 is cut, parts: [{what: silence, nodes: [2], peers: [1, 3, 4, 5, 6], link: 2}]}}
    - {after: 14.2s, fault: {name: Corosync is killed on a1, parts: [{what: Corosync killed, nodes: [1]}]}}

- name: "Corosync starts, and its peer has none"
  seed: 810096
  cluster: {sites: [1, 1], links: 1, unnamed: true}
  conduct: does what is forbidden
  steps:
    - {fault: {name: b1 | a1 is cut, parts: [{what: silence, nodes: [2], peers: [1]}]}}
    - {after: 4.6s, fault: {name: Corosync is stopped on b1, parts: [{what: Corosync stopped, nodes: [2]}]}}
    - {fault: {name: Corosync is killed on a1, parts: [{what: Corosync killed, nodes: [1]}]}}

- name: "Corosync starts, and the device votes for it"
  seed: 830298
  cluster: {sites: [2], links: 2, device: {algorithm: lms, tiebreaker: highest}}
  armed: [1, 2]
  conduct: obeys the warning
  steps:
    - {fault: {name: a1 | a2 on link 1 is cut, parts: [{what: silence, nodes: [1], peers: [2], link: 1}]}}
    - {after: 6.3s, fault: {name: Corosync is killed on a2, parts: [{what: Corosync killed, nodes: [2]}]}}
    - {after: 12.2s, fault: {name: Corosync is stopped on a1, parts: [{what: Corosync stopped, nodes: [1]}]}}

- name: Corosync starts behind a cut
  seed: 840177
  cluster: {sites: [1, 1], links: 3, device: {algorithm: ffsplit, tiebreaker: lowest}}
  conduct: obeys
  steps:
    - {fault: {name: a1 b1 lose the device, parts: [{what: no path to the device, nodes: [1, 2]}]}}
    - {fault: {name: b1 | a1 is cut, parts: [{what: silence, nodes: [2], peers: [1]}]}}
    - {fault: {name: Corosync is killed on a1, parts: [{what: Corosync killed, nodes: [1]}]}}

- name: a booted node sees the others reset
  seed: 840102
  cluster: {sites: [3, 2], links: 1, device: {algorithm: lms, tiebreaker: highest}}
  armed: [1, 2, 3, 4, 5]
  conduct: obeys
  steps:
    - {fault: {name: b2 | a1 a2 a3 b1 loses 20 %, parts: [{what: loss, loss: 0.2, nodes: [5], peers: [1, 2, 3, 4]}]}}
    - {fault: {name: b1 lose power, parts: [{what: silence, nodes: [4], peers: [1, 2, 3, 4, 5]}, {what: no path to the device, nodes: [4]}, {what: power off, nodes: [4]}]}}

- name: a booted node outlives its peers
  seed: 860047
  cluster: {sites: [6], links: 1, device: {algorithm: ffsplit, tiebreaker: lowest}}
  armed: [1, 2, 3, 4, 5, 6]
  conduct: obeys the warning
  steps:
    - {fault: {name: a1 | a6 is cut, parts: [{what: silence, nodes: [1], peers: [6]}]}}
    - {after: 1.7s, fault: {name: a2 lose power, parts: [{what: silence, nodes: [2], peers: [1, 2, 3, 4, 5, 6]}, {what: no path to the device, nodes: [2]}, {what: power off, nodes: [2]}]}}

- name: the result follows the second warning at once
  seed: 850040
  cluster: {sites: [6], links: 1, device: {algorithm: lms, tiebreaker: lowest}, unnamed: true}
  armed: [2, 6]
  conduct: does what is forbidden
  calm: true
  steps:
    - {fault: {name: a4 | a1 a2 a3 a5 a6 loses 60 %, parts: [{what: loss, loss: 0.6, nodes: [4], peers: [1, 2, 3, 5, 6]}]}}

- name: members lose the device at their own heartbeats
  seed: 850065
  cluster: {sites: [3, 2], links: 2, device: {algorithm: lms, tiebreaker: lowest}}
  conduct: does what is forbidden
  steps:
    - {fault: {name: a1 a2 a3 | b1 b2 on link 0 is cut, parts: [{what: silence, nodes: [1, 2, 3], peers: [4, 5], link: 0}]}}
    - {after: 6.7s, fault: {name: a2 lose all lines, parts: [{what: silence, nodes: [2], peers: [1, 3, 4, 5]}, {what: no path to the device, nodes: [2]}], at: [2]}}
    - {after: 14.8s, fault: {name: a1 a2 a3 lose the device, parts: [{what: no path to the device, nodes: [1, 2, 3]}]}}

- name: a member keeps the vote while Corosync stops elsewhere
  seed: 860004
  cluster: {sites: [3, 2], links: 2, device: {algorithm: lms, tiebreaker: lowest}}
  conduct: does what is forbidden
  steps:
    - {fault: {name: a1 a2 a3 lose the device, parts: [{what: no path to the device, nodes: [1, 2, 3]}]}}
    - {after: 5s, fault: {name: Corosync is stopped on b2, parts: [{what: Corosync stopped, nodes: [5]}]}}
    - {after: 17.1s, fault: {name: Corosync is killed on a2, parts: [{what: Corosync killed, nodes: [2]}]}}

- name: a second countdown in another incident
  seed: 820177
  cluster: {sites: [2, 3], links: 1}
  armed: [1, 2, 5]
  conduct: forces quorum
  steps:
    - {fault: {name: b2 | a1 a2 b1 b3 loses 60 %, parts: [{what: loss, loss: 0.6, nodes: [4], peers: [1, 2, 3, 5]}]}}
    - {after: 7.9s, fault: {name: b1 b2 b3 | a1 a2 loses 5 %, parts: [{what: loss, loss: 0.05, nodes: [3, 4, 5], peers: [1, 2]}]}}
    - {after: 7.3s, fault: {name: b3 | a2 is cut, parts: [{what: silence, nodes: [5], peers: [2]}]}}

- name: the other side had stopped its Corosync
  seed: 830003
  cluster: {sites: [2, 1], links: 1, unnamed: true}
  conduct: does what is forbidden
  calm: true
  steps:
    - {fault: {name: a1 a2 | b1 is cut, parts: [{what: silence, nodes: [1, 2], peers: [3]}]}}
    - {after: 12.9s, fault: {name: b1 | a2 is cut, parts: [{what: silence, nodes: [3], peers: [2]}]}}
    - {after: 6.5s, fault: {name: Corosync is stopped on a1, parts: [{what: Corosync stopped, nodes: [1]}]}}

- name: the other side has quorum and no settled ring
  seed: 800137
  cluster: {sites: [3, 2], links: 1}
  conduct: does what is forbidden
  steps:
    - {fault: {name: a3 lose all lines, parts: [{what: silence, nodes: [3], peers: [1, 2, 4, 5]}, {what: no path to the device, nodes: [3]}], at: [3]}}
    - {fault: {name: a1 | a2 is cut, parts: [{what: silence, nodes: [1], peers: [2]}]}}

- name: forced nodes boot without quorum
  seed: 840008
  cluster: {sites: [2, 2], links: 3, device: {algorithm: ffsplit, tiebreaker: lowest}}
  conduct: forces quorum
  calm: true
  steps:
    - {fault: {name: qnetd stops, parts: [{what: qnetd stopped}]}}
    - {after: 5.3s, fault: {name: Corosync is stopped on a2, parts: [{what: Corosync stopped, nodes: [2]}]}}
    - {after: 700ms, fault: {name: Corosync is stopped on b1, parts: [{what: Corosync stopped, nodes: [3]}]}}

- name: two daemons stop at once
  seed: 1100287
  cluster: {sites: [6], links: 2, device: {algorithm: ffsplit, tiebreaker: highest}}
  armed: [2, 3, 4, 5, 6]
  conduct: obeys the warning
  steps:
    - {fault: {name: Corosync is killed on a2, parts: [{what: Corosync killed, nodes: [2]}]}}
    - {fault: {name: Corosync is stopped on a5, parts: [{what: Corosync stopped, nodes: [5]}]}}
    - {after: 1.9s, fault: {name: a6 | a1 a2 a3 a4 a5 on link 1 loses 5 %, parts: [{what: loss, loss: 0.05, nodes: [6], peers: [1, 2, 3, 4, 5], link: 1}]}}

- name: a dead pair outlasts the loss of a line
  seed: 800032
  cluster: {sites: [3, 3], links: 1, device: {algorithm: lms, tiebreaker: lowest}}
  conduct: obeys
  steps:
    - {fault: {name: a2 | a1 is cut, parts: [{what: silence, nodes: [2], peers: [1]}]}}
    - {fault: {name: b3 | a3 is cut, parts: [{what: silence, nodes: [6], peers: [3]}]}}
    - {after: 16.8s, fault: {name: b1 b2 b3 | a1 a2 a3 loses 20 %, parts: [{what: loss, loss: 0.2, nodes: [4, 5, 6], peers: [1, 2, 3]}]}}

- name: a dead pair outlasts the loss of a link
  seed: 830176
  cluster: {sites: [2, 3, 1], links: 2}
  conduct: obeys
  steps:
    - {fault: {name: a2 | a1 is cut, parts: [{what: silence, nodes: [2], peers: [1]}]}}
    - {after: 7.6s, fault: {name: b1 b2 b3 | a1 a2 on link 0 loses 60 %, parts: [{what: loss, loss: 0.6, nodes: [3, 4, 5], peers: [1, 2], link: 0}]}}

- name: a repair leaves some paths of one node dead
  seed: 830239
  cluster: {sites: [3, 3], links: 2}
  conduct: obeys
  steps:
    - {fault: {name: b1 | b2 is cut, parts: [{what: silence, nodes: [4], peers: [5]}]}}
    - {after: 4.6s, fault: {name: b1 b2 b3 | a1 a2 a3 is cut, parts: [{what: silence, nodes: [4, 5, 6], peers: [1, 2, 3]}]}}
    - {after: 5.3s, fault: {name: a2 lose all lines, parts: [{what: silence, nodes: [2], peers: [1, 3, 4, 5, 6]}, {what: no path to the device, nodes: [2]}], at: [2]}}

- name: a repair leaves one node without the other site
  seed: 840097
  cluster: {sites: [2, 2], links: 3, device: {algorithm: ffsplit, tiebreaker: lowest}}
  conduct: does what is forbidden
  steps:
    - {fault: {name: b1 b2 | a1 a2 is cut, parts: [{what: silence, nodes: [3, 4], peers: [1, 2]}]}}
    - {fault: {name: b1 lose power, parts: [{what: silence, nodes: [3], peers: [1, 2, 3, 4]}, {what: no path to the device, nodes: [3]}, {what: power off, nodes: [3]}]}}

- name: the paths to one node are no uplink
  seed: 830179
  cluster: {sites: [3, 2], links: 2, device: {algorithm: lms, tiebreaker: lowest}}
  armed: [1, 2, 3, 4, 5]
  conduct: obeys the warning
  steps:
    - {fault: {name: b2 | a3 is cut, parts: [{what: silence, nodes: [5], peers: [3]}]}}
    - {after: 6.7s, fault: {name: a3 lose all lines, parts: [{what: silence, nodes: [3], peers: [1, 2, 4, 5]}, {what: no path to the device, nodes: [3]}], at: [3]}}

- name: a killed Corosync widens no dead pair
  seed: 840249
  cluster: {sites: [2, 2, 2], links: 2, device: {algorithm: ffsplit, tiebreaker: lowest}}
  armed: [1, 2, 3, 6]
  conduct: obeys
  steps:
    - {fault: {name: c2 | a1 is cut, parts: [{what: silence, nodes: [6], peers: [1]}]}}
    - {fault: {name: Corosync is killed on b2, parts: [{what: Corosync killed, nodes: [4]}]}}

- name: a node that counts down is not blamed
  seed: 820262
  cluster: {sites: [4], links: 3}
  armed: [1, 2, 3, 4]
  conduct: forces quorum
  steps:
    - {fault: {name: Corosync is stopped on a1, parts: [{what: Corosync stopped, nodes: [1]}]}}
    - {after: 6.1s, fault: {name: Corosync is stopped on a4, parts: [{what: Corosync stopped, nodes: [4]}]}}

- name: the second cut has nodes of both sides
  seed: 840114
  cluster: {sites: [2, 2, 1], links: 1, unnamed: true}
  armed: [2, 4]
  conduct: obeys the warning
  steps:
    - {fault: {name: c1 lose all lines, parts: [{what: silence, nodes: [5], peers: [1, 2, 3, 4]}, {what: no path to the device, nodes: [5]}], at: [5]}}
    - {after: 19.4s, fault: {name: b1 b2 | a1 a2 c1 is cut, parts: [{what: silence, nodes: [3, 4], peers: [1, 2, 5]}]}}

- name: an unknown site loses its line
  seed: 830216
  cluster: {sites: [2, 1], links: 1, unnamed: true}
  conduct: obeys
  steps:
    - {fault: {name: a1 a2 lose all lines, parts: [{what: silence, nodes: [1, 2], peers: [3]}, {what: no path to the device, nodes: [1, 2]}], at: [1, 2]}}
    - {fault: {name: a2 lose power, parts: [{what: silence, nodes: [2], peers: [1, 2, 3]}, {what: no path to the device, nodes: [2]}, {what: power off, nodes: [2]}]}}

- name: a tolerated loss spoils the spare link
  seed: 820148
  cluster: {sites: [1, 3], links: 2, device: {algorithm: lms, tiebreaker: highest}}
  armed: [1, 2, 3, 4]
  conduct: obeys
  steps:
    - {fault: {name: a1 | b1 b2 b3 on link 1 loses 5 %, parts: [{what: loss, loss: 0.05, nodes: [1], peers: [2, 3, 4], link: 1}]}}
    - {after: 2.9s, fault: {name: Corosync is stopped on b3, parts: [{what: Corosync stopped, nodes: [4]}]}}

- name: a peer holds no cut for its line
  seed: 840291
  cluster: {sites: [5], links: 2}
  armed: [3, 4, 5]
  conduct: obeys
  steps:
    - {fault: {name: a1 | a2 a3 a4 a5 on link 0 loses 5 %, parts: [{what: loss, loss: 0.05, nodes: [1], peers: [2, 3, 4, 5], link: 0}]}}
    - {after: 3.9s, fault: {name: a3 | a1 a2 a4 a5 is cut, parts: [{what: silence, nodes: [3], peers: [1, 2, 4, 5]}]}}
    - {after: 7.8s, fault: {name: a5 | a1 is cut, parts: [{what: silence, nodes: [5], peers: [1]}]}}

- name: a repaired cut keeps no link failing
  seed: 850284
  cluster: {sites: [2, 2, 1], links: 2}
  conduct: obeys
  steps:
    - {fault: {name: b1 lose power, parts: [{what: silence, nodes: [3], peers: [1, 2, 3, 4, 5]}, {what: no path to the device, nodes: [3]}, {what: power off, nodes: [3]}]}}
    - {after: 11.1s, fault: {name: b2 | a1 a2 b1 c1 loses 20 %, parts: [{what: loss, loss: 0.2, nodes: [4], peers: [1, 2, 3, 5]}]}}
    - {after: 3.5s, fault: {name: b2 | a1 a2 b1 c1 on link 0 loses 20 %, parts: [{what: loss, loss: 0.2, nodes: [4], peers: [1, 2, 3, 5], link: 0}]}}

- name: knet takes a repaired link up late
  seed: 860035
  cluster: {sites: [2, 2, 1], links: 2}
  conduct: forces quorum
  steps:
    - {fault: {name: b1 b2 lose power, parts: [{what: silence, nodes: [3, 4], peers: [1, 2, 3, 4, 5]}, {what: no path to the device, nodes: [3, 4]}, {what: power off, nodes: [3]}, {what: power off, nodes: [4]}]}}
    - {after: 14.6s, fault: {name: b1 b2 | c1 is cut, parts: [{what: silence, nodes: [3, 4], peers: [5]}]}}
    - {after: 8.2s, fault: {name: b1 | a1 a2 b2 c1 on link 0 is cut, parts: [{what: silence, nodes: [3], peers: [1, 2, 4, 5], link: 0}]}}

- name: the notice to leave misses one member
  seed: 820221
  cluster: {sites: [1, 2], links: 1}
  armed: [1, 2, 3]
  conduct: does what is forbidden
  steps:
    - {fault: {name: a1 | b2 is cut, parts: [{what: silence, nodes: [1], peers: [3]}]}}
    - {after: 2.7s, fault: {name: Corosync is stopped on b2, parts: [{what: Corosync stopped, nodes: [3]}]}}

- name: the notice to leave misses the node that was outside
  seed: 800264
  cluster: {sites: [2, 3], links: 1, unnamed: true}
  conduct: does what is forbidden
  steps:
    - {fault: {name: b2 | b1 is cut, parts: [{what: silence, nodes: [4], peers: [3]}]}}
    - {after: 13.8s, fault: {name: b1 | b2 is cut, parts: [{what: silence, nodes: [3], peers: [4]}]}}
    - {fault: {name: Corosync is stopped on b2, parts: [{what: Corosync stopped, nodes: [4]}]}}

- name: the notice to leave takes a dead link
  seed: 800247
  cluster: {sites: [2, 2], links: 2}
  conduct: obeys
  steps:
    - {fault: {name: b1 b2 | a1 a2 on link 0 is cut, parts: [{what: silence, nodes: [3, 4], peers: [1, 2], link: 0}]}}
    - {fault: {name: Corosync is stopped on a1, parts: [{what: Corosync stopped, nodes: [1]}]}}

- name: "a killed Corosync loses its lines, too"
  seed: 840138
  cluster: {sites: [2, 1], links: 1}
  conduct: does what is forbidden
  steps:
    - {fault: {name: a1 | a2 b1 is cut, parts: [{what: silence, nodes: [1], peers: [2, 3]}]}}
    - {after: 16.5s, fault: {name: Corosync is killed on a2, parts: [{what: Corosync killed, nodes: [2]}]}}
    - {after: 3.7s, fault: {name: a2 lose all lines, parts: [{what: silence, nodes: [2], peers: [1, 3]}, {what: no path to the device, nodes: [2]}], at: [2]}}

- name: a member loses the device during a cut
  seed: 830136
  cluster: {sites: [6], links: 1, device: {algorithm: lms, tiebreaker: lowest}}
  armed: [1, 3, 4, 6]
  conduct: does what is forbidden
  steps:
    - {fault: {name: a3 | a1 a2 a4 a5 a6 is cut, parts: [{what: silence, nodes: [3], peers: [1, 2, 4, 5, 6]}]}}
    - {after: 4.4s, fault: {name: a1 lose the device, parts: [{what: no path to the device, nodes: [1]}]}}

- name: a node needs the votes of nodes that reset first
  seed: 810051
  cluster: {sites: [3, 3], links: 1, device: {algorithm: lms, tiebreaker: highest}, unnamed: true}
  armed: [1, 2, 3, 4, 5, 6]
  conduct: does what is forbidden
  steps:
    - {fault: {name: b1 b2 b3 | a1 a2 a3 is cut, parts: [{what: silence, nodes: [4, 5, 6], peers: [1, 2, 3]}]}}
    - {after: 19.3s, fault: {name: b1 lose the device, parts: [{what: no path to the device, nodes: [4]}]}}
    - {after: 2.6s, fault: {name: b1 b2 b3 | a1 a2 a3 loses 60 %, parts: [{what: loss, loss: 0.6, nodes: [4, 5, 6], peers: [1, 2, 3]}]}}

- name: a stopped Corosync needs nodes that reset first
  seed: 800095
  cluster: {sites: [3, 3], links: 2, device: {algorithm: lms, tiebreaker: lowest}}
  armed: [1, 2, 3, 4, 5, 6]
  conduct: does what is forbidden
  calm: true
  steps:
    - {fault: {name: qnetd stops, parts: [{what: qnetd stopped}]}}
    - {fault: {name: Corosync is killed on b1, parts: [{what: Corosync killed, nodes: [4]}]}}

- name: a node outside the ring fails after a restart of Corosync
  seed: 870120
  cluster: {sites: [3, 2], links: 2}
  armed: [1, 3, 4, 5]
  conduct: does what is forbidden
  steps:
    - {fault: {name: b2 lose power, parts: [{what: silence, nodes: [5], peers: [1, 2, 3, 4, 5]}, {what: no path to the device, nodes: [5]}, {what: power off, nodes: [5]}]}}
    - {fault: {name: Corosync is killed on a1, parts: [{what: Corosync killed, nodes: [1]}]}}
    - {after: 200ms, fault: {name: b1 | a3 is cut, parts: [{what: silence, nodes: [4], peers: [3]}]}}

- name: the path to the device helps no node without its daemon
  seed: 870012
  cluster: {sites: [3], links: 2, device: {algorithm: lms, tiebreaker: lowest}}
  armed: [1, 3]
  conduct: obeys
  steps:
    - {fault: {name: a1 a2 a3 lose the device, parts: [{what: no path to the device, nodes: [1, 2, 3]}]}}
    - {after: 500ms, fault: {name: corosync-qdevice stops on a3, parts: [{what: qdevice stopped, nodes: [3]}]}}
    - {after: 5.5s, fault: {name: a2 | a1 a3 loses 60 %, parts: [{what: loss, loss: 0.6, nodes: [2], peers: [1, 3]}]}}

- name: the repair of a line reconnects half of a node
  seed: 840123
  cluster: {sites: [3, 2], links: 1}
  armed: [2, 3, 4, 5]
  conduct: obeys
  steps:
    - {fault: {name: a2 | a1 a3 b1 b2 is cut, parts: [{what: silence, nodes: [2], peers: [1, 3, 4, 5]}]}}
    - {after: 4.6s, fault: {name: a2 | a3 is cut, parts: [{what: silence, nodes: [2], peers: [3]}]}}
    - {fault: {name: a1 a2 a3 | b1 b2 is cut, parts: [{what: silence, nodes: [1, 2, 3], peers: [4, 5]}]}}

- name: repaired loss stays as a line with gaps
  seed: 850071
  cluster: {sites: [2, 3, 1], links: 1, device: {algorithm: lms, tiebreaker: lowest}}
  armed: [2, 4, 6]
  conduct: forces quorum
  steps:
    - {fault: {name: a1 | a2 b1 b2 b3 c1 loses 60 %, parts: [{what: loss, loss: 0.6, nodes: [1], peers: [2, 3, 4, 5, 6]}]}}
    - {after: 13.8s, fault: {name: c1 | a1 a2 b1 b2 b3 loses 20 %, parts: [{what: loss, loss: 0.2, nodes: [6], peers: [1, 2, 3, 4, 5]}]}}
    - {after: 2.6s, fault: {name: b1 b2 b3 lose power, parts: [{what: silence, nodes: [3, 4, 5], peers: [1, 2, 3, 4, 5, 6]}, {what: no path to the device, nodes: [3, 4, 5]}, {what: power off, nodes: [3]}, {what: power off, nodes: [4]}, {what: power off, nodes: [5]}]}}

- name: a repair leaves the other paths of a lossy node
  seed: 860107
  cluster: {sites: [2, 2, 1], links: 2}
  armed: [2, 3, 4, 5]
  conduct: obeys
  steps:
    - {fault: {name: Corosync is stopped on b2, parts: [{what: Corosync stopped, nodes: [4]}]}}
    - {fault: {name: a2 | a1 b1 b2 c1 loses 5 %, parts: [{what: loss, loss: 0.05, nodes: [2], peers: [1, 3, 4, 5]}]}}
    - {fault: {name: a1 lose power, parts: [{what: silence, nodes: [1], peers: [1, 2, 3, 4, 5]}, {what: no path to the device, nodes: [1]}, {what: power off, nodes: [1]}]}}

- name: members expect different votes
  seed: 860234
  cluster: {sites: [3, 3], links: 3}
  armed: [1, 2, 3, 4, 5, 6]
  conduct: does what is forbidden
  steps:
    - {fault: {name: a1 a2 a3 lose all lines, parts: [{what: silence, nodes: [1, 2, 3], peers: [4, 5, 6]}, {what: no path to the device, nodes: [1, 2, 3]}], at: [1, 2, 3]}}
    - {after: 5.7s, fault: {name: a1 lose all lines, parts: [{what: silence, nodes: [1], peers: [2, 3, 4, 5, 6]}, {what: no path to the device, nodes: [1]}], at: [1]}}
    - {after: 600ms, fault: {name: a1 a2 a3 | b1 b2 b3 on link 2 is cut, parts: [{what: silence, nodes: [1, 2, 3], peers: [4, 5, 6], link: 2}]}}

- name: "a killed Corosync is cut off, too"
  seed: 860260
  cluster: {sites: [3], links: 1}
  armed: [1, 2, 3]
  conduct: does what is forbidden
  steps:
    - {fault: {name: Corosync is killed on a1, parts: [{what: Corosync killed, nodes: [1]}]}}
    - {after: 4.3s, fault: {name: a1 | a2 a3 is cut, parts: [{what: silence, nodes: [1], peers: [2, 3]}]}}

- name: one path of a lossy line is repaired
  seed: 890110
  cluster: {sites: [2, 2], links: 2, device: {algorithm: lms, tiebreaker: highest}, unnamed: true}
  conduct: obeys
  steps:
    - {fault: {name: b1 b2 | a1 a2 on link 0 loses 60 %, parts: [{what: loss, loss: 0.6, nodes: [3, 4], peers: [1, 2], link: 0}]}}
    - {after: 10.2s, fault: {name: Corosync is stopped on a1, parts: [{what: Corosync stopped, nodes: [1]}]}}
    - {after: 17.3s, fault: {name: b2 | a1 is cut, parts: [{what: silence, nodes: [4], peers: [1]}]}}

- name: "two nodes lose the device, and then each other"
  seed: 890153
  cluster: {sites: [2], links: 1, device: {algorithm: ffsplit, tiebreaker: highest}}
  armed: [1, 2]
  conduct: obeys
  steps:
    - {fault: {name: a1 a2 lose the device, parts: [{what: no path to the device, nodes: [1, 2]}]}}
    - {after: 7.3s, fault: {name: a2 | a1 is cut, parts: [{what: silence, nodes: [2], peers: [1]}]}}

- name: light loss delays the return of a node
  seed: 890186
  cluster: {sites: [3, 2], links: 1, unnamed: true}
  armed: [1, 3, 4, 5]
  conduct: obeys
  calm: true
  steps:
    - {fault: {name: b2 lose all lines, parts: [{what: silence, nodes: [5], peers: [1, 2, 3, 4]}, {what: no path to the device, nodes: [5]}], at: [5]}}
    - {after: 2.2s, fault: {name: b1 | a1 a2 a3 b2 loses 5 %, parts: [{what: loss, loss: 0.05, nodes: [4], peers: [1, 2, 3, 5]}]}}

- name: a dead pair outlasts the repair of a lossy line
  seed: 890265
  cluster: {sites: [1, 4], links: 1}
  armed: [1, 2, 3, 4]
  conduct: obeys the warning
  steps:
    - {fault: {name: b3 | b4 is cut, parts: [{what: silence, nodes: [4], peers: [5]}]}}
    - {after: 11.8s, fault: {name: a1 | b1 b2 b3 b4 loses 20 %, parts: [{what: loss, loss: 0.2, nodes: [1], peers: [2, 3, 4, 5]}]}}

- name: a missing member keeps a repaired loss open
  seed: 1100209
  cluster: {sites: [2], links: 2}
  conduct: does what is forbidden
  steps:
    - {fault: {name: Corosync is killed on a1, parts: [{what: Corosync killed, nodes: [1]}]}}
    - {fault: {name: a1 | a2 on link 0 loses 20 %, parts: [{what: loss, loss: 0.2, nodes: [1], peers: [2], link: 0}]}}
    - {after: 1.1s, fault: {name: a2 | a1 is cut, parts: [{what: silence, nodes: [2], peers: [1]}]}}

- name: one lossy path is blamed on its sound end
  seed: 850163
  cluster: {sites: [4], links: 1}
  conduct: obeys
  steps:
    - {fault: {name: a3 | a1 is cut, parts: [{what: silence, nodes: [3], peers: [1]}]}}
    - {fault: {name: a4 lose power, parts: [{what: silence, nodes: [4], peers: [1, 2, 3, 4]}, {what: no path to the device, nodes: [4]}, {what: power off, nodes: [4]}]}}
    - {after: 2.1s, fault: {name: a1 | a2 a3 a4 loses 20 %, parts: [{what: loss, loss: 0.2, nodes: [1], peers: [2, 3, 4]}]}}

- name: three cuts are taken for one switch
  seed: 850240
  cluster: {sites: [3, 3], links: 2, device: {algorithm: ffsplit, tiebreaker: lowest}, unnamed: true}
  armed: [1, 2, 3, 4, 5, 6]
  conduct: obeys
  calm: true
  steps:
    - {fault: {name: a1 a2 a3 | b1 b2 b3 on link 0 is cut, parts: [{what: silence, nodes: [1, 2, 3], peers: [4, 5, 6], link: 0}]}}
    - {after: 200ms, fault: {name: b3 | a1 a2 a3 b1 b2 on link 1 is cut, parts: [{what: silence, nodes: [6], peers: [1, 2, 3, 4, 5], link: 1}]}}
    - {after: 17.2s, fault: {name: a1 a2 a3 | b1 b2 b3 on link 1 is cut, parts: [{what: silence, nodes: [1, 2, 3], peers: [4, 5, 6], link: 1}]}}

- name: a dead pair hides a site without lines
  seed: 860103
  cluster: {sites: [2, 2], links: 3, device: {algorithm: ffsplit, tiebreaker: highest}, unnamed: true}
  conduct: does what is forbidden
  calm: true
  steps:
    - {fault: {name: b2 | b1 is cut, parts: [{what: silence, nodes: [4], peers: [3]}]}}
    - {after: 1.3s, fault: {name: a1 a2 lose all lines, parts: [{what: silence, nodes: [1, 2], peers: [3, 4]}, {what: no path to the device, nodes: [1, 2]}], at: [1, 2]}}
    - {after: 7.6s, fault: {name: a1 a2 | b1 b2 is cut, parts: [{what: silence, nodes: [1, 2], peers: [3, 4]}]}}

- name: a lone node that reaches the device blames itself
  seed: 860141
  cluster: {sites: [2, 1], links: 1, device: {algorithm: lms, tiebreaker: lowest}, unnamed: true}
  conduct: obeys
  steps:
    - {fault: {name: a1 a2 lose all lines, parts: [{what: silence, nodes: [1, 2], peers: [3]}, {what: no path to the device, nodes: [1, 2]}], at: [1, 2]}}
    - {after: 3.1s, fault: {name: a1 a2 | b1 is cut, parts: [{what: silence, nodes: [1, 2], peers: [3]}]}}
    - {fault: {name: a2 lose the device, parts: [{what: no path to the device, nodes: [2]}]}}

- name: a dead pair begins with the cut of a site
  seed: 870255
  cluster: {sites: [2, 2, 1], links: 1}
  conduct: forces quorum
  steps:
    - {fault: {name: c1 | b1 is cut, parts: [{what: silence, nodes: [5], peers: [3]}]}}
    - {fault: {name: a1 a2 | b1 b2 c1 is cut, parts: [{what: silence, nodes: [1, 2], peers: [3, 4, 5]}]}}
    - {after: 7.3s, fault: {name: b1 b2 | a1 a2 c1 is cut, parts: [{what: silence, nodes: [3, 4], peers: [1, 2, 5]}]}}

- name: a booted node keeps a part of its cut
  seed: 890035
  cluster: {sites: [3, 2], links: 2}
  armed: [1, 3, 4]
  conduct: obeys
  calm: true
  steps:
    - {fault: {name: a3 lose all lines, parts: [{what: silence, nodes: [3], peers: [1, 2, 4, 5]}, {what: no path to the device, nodes: [3]}], at: [3]}}
    - {after: 3s, fault: {name: a1 a2 a3 lose all lines, parts: [{what: silence, nodes: [1, 2, 3], peers: [4, 5]}, {what: no path to the device, nodes: [1, 2, 3]}], at: [1, 2, 3]}}
    - {fault: {name: b1 b2 lose all lines, parts: [{what: silence, nodes: [4, 5], peers: [1, 2, 3]}, {what: no path to the device, nodes: [4, 5]}], at: [4, 5]}}

- name: an unknown site is cut off twice
  seed: 890060
  cluster: {sites: [2, 1], links: 2, unnamed: true}
  conduct: forces quorum
  steps:
    - {fault: {name: a1 a2 | b1 is cut, parts: [{what: silence, nodes: [1, 2], peers: [3]}]}}
    - {after: 17.1s, fault: {name: a1 a2 lose all lines, parts: [{what: silence, nodes: [1, 2], peers: [3]}, {what: no path to the device, nodes: [1, 2]}], at: [1, 2]}}

- name: a dead pair and a dead link are taken for a line
  seed: 890090
  cluster: {sites: [2, 2, 2], links: 3, device: {algorithm: ffsplit, tiebreaker: highest}}
  conduct: forces quorum
  steps:
    - {fault: {name: c2 | b1 is cut, parts: [{what: silence, nodes: [6], peers: [3]}]}}
    - {after: 9.7s, fault: {name: a2 | a1 b1 b2 c1 c2 on link 0 is cut, parts: [{what: silence, nodes: [2], peers: [1, 3, 4, 5, 6], link: 0}]}}

- name: an unknown site loses its power beside the device
  seed: 890230
  cluster: {sites: [3, 1], links: 2, device: {algorithm: ffsplit, tiebreaker: lowest}, unnamed: true}
  armed: [1, 2, 3, 4]
  conduct: does what is forbidden
  calm: true
  steps:
    - {fault: {name: a1 a2 a3 lose power, parts: [{what: silence, nodes: [1, 2, 3], peers: [1, 2, 3, 4]}, {what: no path to the device, nodes: [1, 2, 3]}, {what: power off, nodes: [1]}, {what: power off, nodes: [2]}, {what: power off, nodes: [3]}]}}

- name: a repaired loss is the last fault to end
  seed: 1799402463
  cluster: {sites: [1, 2, 2], links: 3, unnamed: true}
  armed: [1, 2, 3, 4]
  conduct: obeys the warning
  calm: true
  steps:
    - {fault: {name: b1 b2 | a1 on link 2 loses 20 %, parts: [{what: loss, loss: 0.2, nodes: [2, 3], peers: [1], link: 2}]}}
    - {after: 2.9s, fault: {name: b1 lose all lines, parts: [{what: silence, nodes: [2], peers: [1, 3, 4, 5]}], at: [2]}}

# Short lives in which a released version has mixed up faults, or has paged planned work. The keys are the fields of Life.

- name: a second cut in the calm period
  setup: {cluster: {sites: [3], links: 1}, ha: true}
  stalls: true
  steps:
    - {fault: {name: a1 lose all lines, parts: [{what: silence, nodes: [1], peers: [2, 3]}, {what: no path to the device, nodes: [1]}], at: [1]}, lasts: 18s, pause: 25s}
    - {fault: {name: a1 lose all lines, parts: [{what: silence, nodes: [1], peers: [2, 3]}, {what: no path to the device, nodes: [1]}], at: [1]}, lasts: 18s, pause: 20s}

- name: "a removed node, a reboot and the whole shutdown"
  setup: {cluster: {sites: [3], links: 1}}
  steps:
    - {fault: {name: a3 lose power, parts: [{what: silence, nodes: [3], peers: [1, 2, 3]}, {what: no path to the device, nodes: [3]}, {what: power off, nodes: [3]}]}, lasts: 18s, work: removal, node: 3, pause: 20s}
    - {work: reboot, node: 2, pause: 20s}
    - {work: shutdown of the whole cluster, node: 1, pause: 20s}

- name: another node is fenced in the calm period
  setup: {cluster: {sites: [3], links: 1}, ha: true}
  steps:
    - {fault: {name: a1 lose all lines, parts: [{what: silence, nodes: [1], peers: [2, 3]}, {what: no path to the device, nodes: [1]}], at: [1]}, lasts: 18s, pause: 20s}
    - {fault: {name: a3 lose all lines, parts: [{what: silence, nodes: [3], peers: [1, 2]}, {what: no path to the device, nodes: [3]}], at: [3]}, lasts: 1m25s, pause: 20s}
    - {work: reboot, node: 2, pause: 20s}

- name: the split does not come
  setup: {cluster: {sites: [3], links: 1}}
  steps:
    - {fault: {name: a1 lose all lines, parts: [{what: silence, nodes: [1], peers: [2, 3]}, {what: no path to the device, nodes: [1]}], at: [1]}, lasts: 2.5s, pause: 20s}
    - {fault: {name: Corosync is killed on a1, parts: [{what: Corosync killed, nodes: [1]}]}, lasts: 18s, pause: 20s}

- name: a node loses the QDevice with each cut
  setup: {cluster: {sites: [2], links: 1, device: {algorithm: ffsplit, tiebreaker: lowest}}}
  steps:
    - {fault: {name: a1 lose all lines, parts: [{what: silence, nodes: [1], peers: [2]}, {what: no path to the device, nodes: [1]}], at: [1]}, lasts: 18s, pause: 30s}
    - {fault: {name: a1 lose all lines, parts: [{what: silence, nodes: [1], peers: [2]}, {what: no path to the device, nodes: [1]}], at: [1]}, lasts: 18s, pause: 20s}

- name: Corosync is killed twice
  setup: {cluster: {sites: [4], links: 1}}
  steps:
    - {fault: {name: Corosync is killed on a2, parts: [{what: Corosync killed, nodes: [2]}]}, lasts: 18s, pause: 30s}
    - {fault: {name: Corosync is killed on a2, parts: [{what: Corosync killed, nodes: [2]}]}, lasts: 18s, pause: 20s}

- name: a site without agents
  setup: {cluster: {sites: [3, 2], links: 1, unnamed: true}, noagent: [4, 5]}
  steps:
    - {fault: {name: b1 b2 lose all lines, parts: [{what: silence, nodes: [4, 5], peers: [1, 2, 3]}, {what: no path to the device, nodes: [4, 5]}], at: [4, 5]}, lasts: 18s, pause: 20s}

- name: a node that was off sees the cut of another
  seed: 650002
  setup: {cluster: {sites: [3], links: 2}, ha: true}
  stalls: true
  steps:
    - {fault: {name: a3 lose power, parts: [{what: silence, nodes: [3], peers: [1, 2, 3]}, {what: no path to the device, nodes: [3]}, {what: power off, nodes: [3]}]}, lasts: 18s, pause: 40s}
    - {fault: {name: a1 lose all lines, parts: [{what: silence, nodes: [1], peers: [2, 3]}, {what: no path to the device, nodes: [1]}], at: [1]}, lasts: 18s, pause: 50s}
    - {fault: {name: a2 lose power, parts: [{what: silence, nodes: [2], peers: [1, 2, 3]}, {what: no path to the device, nodes: [2]}, {what: power off, nodes: [2]}]}, lasts: 18s, pause: 50s}

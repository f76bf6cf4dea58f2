# Short lives in which a released version has mixed up faults, or has paged planned work. The keys are the fields of Life.

- name: a second cut in the calm period
  setup: {cluster: {sites: [3], links: 1}, ha: true}
  stalls: true
  steps:
    - {fault: {name: a1 lose all lines, paths: [{a: [1], b: [2, 3], link: -1, loss: 1}], nodevice: [1], at: [1]}, lasts: 18s, pause: 25s}
    - {fault: {name: a1 lose all lines, paths: [{a: [1], b: [2, 3], link: -1, loss: 1}], nodevice: [1], at: [1]}, lasts: 18s, pause: 20s}

- name: "a removed node, a reboot and the whole shutdown"
  setup: {cluster: {sites: [3], links: 1}}
  steps:
    - {fault: {name: a3 lose power, paths: [{a: [3], b: [1, 2, 3], link: -1, loss: 1}], nodevice: [3], processes: [{what: power, node: 3}]}, lasts: 18s, work: removal, node: 3, pause: 20s}
    - {work: reboot, node: 2, pause: 20s}
    - {work: shutdown of the whole cluster, node: 1, pause: 20s}

- name: another node is fenced in the calm period
  setup: {cluster: {sites: [3], links: 1}, ha: true}
  steps:
    - {fault: {name: a1 lose all lines, paths: [{a: [1], b: [2, 3], link: -1, loss: 1}], nodevice: [1], at: [1]}, lasts: 18s, pause: 20s}
    - {fault: {name: a3 lose all lines, paths: [{a: [3], b: [1, 2], link: -1, loss: 1}], nodevice: [3], at: [3]}, lasts: 1m25s, pause: 20s}
    - {work: reboot, node: 2, pause: 20s}

- name: the split does not come
  setup: {cluster: {sites: [3], links: 1}}
  steps:
    - {fault: {name: a1 lose all lines, paths: [{a: [1], b: [2, 3], link: -1, loss: 1}], nodevice: [1], at: [1]}, lasts: 2.5s, pause: 20s}
    - {fault: {name: Corosync is killed on a1, processes: [{what: corosync killed, node: 1}]}, lasts: 18s, pause: 20s}

- name: a node loses the QDevice with each cut
  setup: {cluster: {sites: [2], links: 1, device: {algorithm: ffsplit, tiebreaker: lowest}}}
  steps:
    - {fault: {name: a1 lose all lines, paths: [{a: [1], b: [2], link: -1, loss: 1}], nodevice: [1], at: [1]}, lasts: 18s, pause: 30s}
    - {fault: {name: a1 lose all lines, paths: [{a: [1], b: [2], link: -1, loss: 1}], nodevice: [1], at: [1]}, lasts: 18s, pause: 20s}

- name: Corosync is killed twice
  setup: {cluster: {sites: [4], links: 1}}
  steps:
    - {fault: {name: Corosync is killed on a2, processes: [{what: corosync killed, node: 2}]}, lasts: 18s, pause: 30s}
    - {fault: {name: Corosync is killed on a2, processes: [{what: corosync killed, node: 2}]}, lasts: 18s, pause: 20s}

- name: a site without agents
  setup: {cluster: {sites: [3, 2], links: 1, unnamed: true}, noagent: [4, 5]}
  steps:
    - {fault: {name: b1 b2 lose all lines, paths: [{a: [4, 5], b: [1, 2, 3], link: -1, loss: 1}], nodevice: [4, 5], at: [4, 5]}, lasts: 18s, pause: 20s}

- name: a node that was off sees the cut of another
  seed: 650002
  setup: {cluster: {sites: [3], links: 2}, ha: true}
  stalls: true
  steps:
    - {fault: {name: a3 lose power, paths: [{a: [3], b: [1, 2, 3], link: -1, loss: 1}], nodevice: [3], processes: [{what: power, node: 3}]}, lasts: 18s, pause: 40s}
    - {fault: {name: a1 lose all lines, paths: [{a: [1], b: [2, 3], link: -1, loss: 1}], nodevice: [1], at: [1]}, lasts: 18s, pause: 50s}
    - {fault: {name: a2 lose power, paths: [{a: [2], b: [1, 2, 3], link: -1, loss: 1}], nodevice: [2], processes: [{what: power, node: 2}]}, lasts: 18s, pause: 50s}

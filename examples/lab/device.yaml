name: device
about: >
  Two sites and a QDevice at a third place. Site a loses the device, and then the line between the sites fails:
  site b keeps quorum, although the tie-breaker prefers a.
sites:
  - {name: a, nodes: 2}
  - {name: b, nodes: 2}
device:                         # corosync-qnetd runs on the host qnetd, which rules name like a node
  site: q                       # the default; it may also be a site with nodes
  net: {algorithm: ffsplit}     # options of quorum.device.net
  options: {timeout: "10000"}   # options of quorum.device
  tls: true                     # allows refuse-certificate and accept-certificate
  heuristics: true              # allows fail-heuristics and pass-heuristics
network:
  - {name: line, from: [a], to: [b], both: true, delay: 2ms}
  - {name: far, to: [q], both: true, delay: 10ms}
timeline:
  - {at: 10s, qdevice: {node: b2, do: stop}}
  - {at: 30s, qdevice: {node: b2, do: start}}
  - {at: 50s, qnetd: restart}
  - at: 80s
    what: site a loses the device
    for: 100s
    impair: {from: [a], to: [q], both: true, blackout: true}
  - at: 130s
    what: the line fails
    for: 50s
    impair: {from: [a], to: [b], both: true, blackout: true}
duration: 5m

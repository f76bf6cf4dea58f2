# Drills that complete the known ones: in most of them, the administrator does what is forbidden.

- name: a caution beside a cut node
  seed: 85
  cluster: {sites: [5], links: 1}
  conduct: does what is forbidden
  steps:
    - {fault: {name: a3 | a1 a2 a4 a5 is cut, parts: [{what: silence, nodes: [3], peers: [1, 2, 4, 5]}]}}

- name: a caution beside a dead link
  seed: 84
  cluster: {sites: [3, 2], links: 2}
  conduct: does what is forbidden
  steps:
    - {fault: {name: a1 a2 a3 | b1 b2 on link 0 is cut, parts: [{what: silence, nodes: [1, 2, 3], peers: [4, 5], link: 0}]}}

- name: a caution beside a cut line
  cluster: {sites: [2, 2], links: 3, device: {algorithm: ffsplit, tiebreaker: lowest}, unnamed: true}
  conduct: does what is forbidden
  steps:
    - {fault: {name: b1 b2 | a1 a2 is cut, parts: [{what: silence, nodes: [3, 4], peers: [1, 2]}]}}

- name: three cuts of a pair
  seed: 3
  cluster: {sites: [2], links: 1}
  conduct: obeys
  steps:
    - {fault: {name: a2 | a1 is cut, parts: [{what: silence, nodes: [2], peers: [1]}]}}
    - {after: 11.6s, fault: {name: a2 lose all lines, parts: [{what: silence, nodes: [2], peers: [1]}, {what: no path to the device, nodes: [2]}], at: [2]}}
    - {after: 8.3s, fault: {name: a1 | a2 is cut, parts: [{what: silence, nodes: [1], peers: [2]}]}}

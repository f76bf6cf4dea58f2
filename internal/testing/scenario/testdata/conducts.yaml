# Drills that complete the known ones: in most of them, the administrator does what is forbidden.

- name: a caution beside a cut node
  seed: 85
  cluster: {sites: [5], links: 1}
  conduct: does what is forbidden
  steps:
    - {fault: {name: a3 | a1 a2 a4 a5 is cut, paths: [{a: [3], b: [1, 2, 4, 5], link: -1, loss: 1}]}}

- name: a caution beside a dead link
  seed: 84
  cluster: {sites: [3, 2], links: 2}
  conduct: does what is forbidden
  steps:
    - {fault: {name: a1 a2 a3 | b1 b2 on link 0 is cut, paths: [{a: [1, 2, 3], b: [4, 5], link: 0, loss: 1}]}}

- name: a caution beside a cut line
  cluster: {sites: [2, 2], links: 3, device: {algorithm: ffsplit, tiebreaker: lowest}, unnamed: true}
  conduct: does what is forbidden
  steps:
    - {fault: {name: b1 b2 | a1 a2 is cut, paths: [{a: [3, 4], b: [1, 2], link: -1, loss: 1}]}}

- name: three cuts of a pair
  seed: 3
  cluster: {sites: [2], links: 1}
  conduct: obeys
  steps:
    - {fault: {name: a2 | a1 is cut, paths: [{a: [2], b: [1], link: -1, loss: 1}]}}
    - {after: 11.6s, fault: {name: a2 lose all lines, paths: [{a: [2], b: [1], link: -1, loss: 1}], nodevice: [2], at: [2]}}
    - {after: 8.3s, fault: {name: a1 | a2 is cut, paths: [{a: [1], b: [2], link: -1, loss: 1}]}}

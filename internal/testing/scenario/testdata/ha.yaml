# Faults on a cluster with HA. The keys are the fields of HAScenario. A fault that lasts -1ns is repaired at its deadline.

- seed: 13
  cluster: {sites: [2, 1], links: 1}
  armed: [2, 3]
  manager: 1
  acts:
    - {kind: CRM blocked, node: 1, after: 11.097s, lasts: 1m0.8s}

- seed: 7
  cluster: {sites: [3], links: 1}
  armed: [1, 2]
  manager: 3
  acts:
    - {kind: pmxcfs stopped, node: 1, after: 10.508s, lasts: 29.594s}
    - {kind: pmxcfs hangs, node: 1, after: 27.437s, lasts: 1m30.764s}

- seed: 11
  cluster: {sites: [2, 1], links: 1}
  armed: [1, 2]
  manager: 3
  acts:
    - {kind: LRM blocked, node: 1, after: 19.44s, lasts: 1m21.93s}

- seed: 20
  cluster: {sites: [4], links: 1}
  armed: [1, 2]
  manager: 1
  acts:
    - {kind: "removed, installed again and joined", node: 4, after: 11.547s, lasts: 3.315s}

- seed: 1
  cluster: {sites: [3], links: 1}
  armed: [1, 2]
  manager: 1
  acts:
    - {kind: cut, node: 2, after: 12s, lasts: -1ns}

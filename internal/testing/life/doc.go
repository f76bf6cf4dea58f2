// Package life takes the same agents through many faults, repairs and pieces of planned work, on busy hosts. It is for tests only.
//
// It needs no list of right answers. Observe plays one fault on fresh, quiet agents, and Play compares each step of a Life with that:
//
//   - The past does not change a new fault. Each side sends its first message as early, with the same cause, place and
//     instruction, and has the same incidents. A closing message tells of no other cut.
//   - Nothing sticks. Once the incidents have ended, all alerts are closed, and the state and the answers of preflight are
//     those of fresh agents. An incident ends at once when its node is removed.
//   - The last message is true. One all-clear follows within 15 s after the cluster is whole again.
//   - Planned work sends nothing, and the reboot of a node never shows Not safe.
//
// The alert of an unstable cluster and the limit on messages go before these rules; a Tally counts how often.
// The oracle of package scenario looks on, and finds false statements about quorum.
package life

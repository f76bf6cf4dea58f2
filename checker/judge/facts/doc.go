// Package facts is the first stage of a judge.Step: it reads the Input and the last State, and determines what is true now.
//
// Most files have one reader, which keeps its own part of the State. Read calls the readers in order. The later stages only read the
// Facts.
//
// The agent stores the exported fields of a State as JSON, by their Go names. A field that is exported only for a later stage
// therefore needs the tag json:"-", and a stored field must keep its name.
//
// Some names are short for longer terms. A path is "out" while its probes get no answer. A "cut" is a group of peers that became
// unreachable together. A "view" is a peer's newest bulletin. A "reset" is the fencing of a node by its watchdog. A "line" is
// persistent packet loss or delay, a "queue" is congestion, and "relief" is the emergency timers. T is the token timeout.
package facts

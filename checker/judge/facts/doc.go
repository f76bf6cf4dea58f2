// Package facts is the first stage of a judge.Step: it reads the Input and the last State, and says what is true now.
//
// Most files have one reader, which keeps its own part of the State. Read calls them in their order. The later stages
// only read the Facts.
//
// The agent stores the exported fields of a State as JSON, by their Go names. So a field that is exported only for a later
// stage needs the tag json:"-", and a stored one must keep its name.
package facts

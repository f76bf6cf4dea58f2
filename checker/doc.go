// Package checker has the Report, which is all that one agent knows at one instant, and the Input from which package judge
// makes it. It also has the words for these values that all views share.
//
// Other programs need two packages of this module: checker/client asks a running agent, and this one has the Report and
// names the types in it. The other packages are parts of the agent, and may change with each release.
package checker

// Package describe says what an incident is and what to do about it. Package track calls it for each incident, and package judge
// for the cluster status. It opens and ends no incident and no outage.
//
// incident_*.go add the figures and the text, target*.go the affected paths, and step*.go the recommended action. A fault that has no
// location in the network, such as a full disk, is a condition: condition_*.go list and describe those. outage_*.go describe the
// fencing, the impact and the recovery of an outage.
package describe

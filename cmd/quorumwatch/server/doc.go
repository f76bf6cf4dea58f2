// Package server serves an HTTP handler safely on a node of a cluster. It limits connections, answers only local names on
// loopback, asks for a login of Proxmox VE on the network, and admits only root to a Unix socket.
package server

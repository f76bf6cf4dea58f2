// Package kernel reads the interfaces, routes and counters of this host from netlink, /sys and /proc.
package kernel

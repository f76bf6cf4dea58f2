// Package handshake measures the path to a TCP server with a handshake that it does not complete. Package tcpprobe says why.
package handshake

// Package handshake measures the path to a TCP server with a handshake that it does not complete. Package knock says why.
package handshake

//go:build !linux

package server

import (
	"net"
)

// Agents run on Linux. On other systems only the demo uses them, and does not need these functions.

func openFiles() uint64 { return 0 }

func socketUser(*net.UnixConn) (uid uint32, known bool) { return 0, false }

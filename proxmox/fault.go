package proxmox

// Fault describes why something could not be read.
type Fault struct {
	Source Source
	Part   Part
	Kind   FaultKind
	Where  string // endpoint and path, or file
	Reason string // the reported reason
	Hint   string // what to do
}

// FaultKind separates faults that need different remedies.
type FaultKind string

// The kinds of faults.
const (
	Unreachable   FaultKind = "unreachable"   // connections are not accepted
	TimedOut      FaultKind = "timeout"       // no answer in time
	Certificate   FaultKind = "certificate"   // the certificate is not the expected one
	TokenRefused  FaultKind = "token-refused" // 401: the token is wrong, or its user is disabled
	TokenExpired  FaultKind = "token-expired" // 401: expired, or refused after it had been accepted
	TokenMissing  FaultKind = "token-missing" // the token's file cannot be read, or has no token
	TokenExposed  FaultKind = "token-exposed" // others can read the token's file
	TooStrong     FaultKind = "too-strong"    // the token has more than read privileges
	Forbidden     FaultKind = "forbidden"     // 403: a privilege is missing
	Narrowed      FaultKind = "narrowed"      // the answer is incomplete because of missing privileges
	PeerDown      FaultKind = "peer-down"     // 595 to 599: the endpoint cannot reach its pvedaemon
	PmxcfsDown    FaultKind = "pmxcfs-down"   // pve-cluster is stopped: /etc/pve is empty, or the API answers 500 without a message
	Detached      FaultKind = "detached"      // pmxcfs runs without Corosync: not yet connected, or in local mode
	NotClustered  FaultKind = "not-clustered" // 424: the node is not in a cluster
	Unsupported   FaultKind = "unsupported"   // 404, 501, or removed in this version
	ServerError   FaultKind = "server-error"  // any other status
	Malformed     FaultKind = "malformed"     // the answer or file cannot be decoded
	TooLarge      FaultKind = "too-large"     // the answer or file exceeds the limit
	Hanging       FaultKind = "hanging"       // a read does not return
	Denied        FaultKind = "denied"        // the file system refuses access
	NotProxmox    FaultKind = "not-proxmox"   // this machine has no Proxmox VE
	Misconfigured FaultKind = "misconfigured" // the configuration of this program is wrong
)

// Error returns place, part and reason in one line.
func (f Fault) Error() string {
	text := f.Part.String() + ": " + f.Reason
	if f.Where != "" {
		text = f.Where + ": " + text
	}
	return text
}

// Harmless reports whether a fault is expected: a standalone node has no cluster, and other versions have other paths.
func (f Fault) Harmless() bool { return f.Kind == NotClustered || f.Kind == Unsupported }

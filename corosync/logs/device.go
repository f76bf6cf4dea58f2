package logs

// deviceMessages are the messages of the quorum device: corosync-qdevice on the nodes, and corosync-qnetd on its server.
var deviceMessages = []Message{
	{"corosync-qdevice", DeviceUnreachable, "Can't connect to qnetd host{more}",
		"the QDevice cannot be reached: its vote is missing"}, // qdevices/qdevice-model-net.c
	{"corosync-qdevice", DeviceUnreachable, "Connect timeout",
		"the QDevice cannot be reached: its vote is missing"}, // qdevices/qdevice-model-net.c
	{"corosync-qdevice", DeviceUnreachable, "Server didn't send echo reply message on time",
		"the QDevice does not answer"}, // qdevices/qdevice-net-echo-request-timer.c
	{"corosync-qnetd", DeviceClientLost, "Client {client} doesn't sent any message during {silent}ms. Disconnecting",
		"the QDevice lost a node"}, // qdevices/qnetd-client-dpd-timer.c
	{"corosync-qdevice", DeviceUnreachable, "Unhandled error when reading from server. Disconnecting from server",
		"the connection to the QDevice broke"}, // qdevices/qdevice-net-socket.c
	{"corosync-qdevice", DeviceUnreachable, "POLL_ERR ({flags}) on main socket",
		"the connection to the QDevice broke"}, // qdevices/qdevice-net-socket.c
	{"corosync-qdevice", DeviceRefused, "Unhandled error when sending message to server{more}",
		"the connection to the QDevice broke, often over a certificate"}, // qdevices/qdevice-net-socket.c
	{"corosync-qdevice", DeviceRefused, "Server certificate verification failure.{more}",
		"this node does not trust the QDevice's certificate"}, // qdevices/qdevice-net-nss.c
	{"corosync-qdevice", DeviceRefused, "Server certificate is expired.",
		"the QDevice's certificate has expired"}, // qdevices/qdevice-net-nss.c
	{"corosync-qdevice", DeviceRefused, "Can't start TLS{more}",
		"the encrypted connection to the QDevice failed"}, // qdevices/qdevice-net-socket.c
	{"corosync-qdevice", DeviceRefused, "Incompatible tls configuration ({settings})",
		"one end requires TLS, and the other has it switched off"}, // qdevices/qdevice-net-msg-received.c
	{"corosync-qdevice", DeviceRefused, "Received init reply message with error code {code}. Disconnecting from server",
		"the QDevice rejects this node; 15: other tie breaker, 16: other algorithm, 17: its node id is in use"}, // qdevices/qdevice-net-msg-received.c
	{"corosync-qdevice", DeviceRefused, "Received server error {code}. Disconnecting from server",
		"the QDevice rejects this node; its own log says why"}, // qdevices/qdevice-net-msg-received.c
	{"corosync-qdevice", DeviceRefused, "Duplicate node id may be result of {more}",
		"the QDevice has another client with this cluster name and node id"}, // qdevices/qdevice-net-msg-received.c
	{"corosync-qdevice", DeviceRefused, "Configured {setting} differs in cluster.{more}",
		"the QDevice has clients of this cluster name with other settings"}, // qdevices/qdevice-net-msg-received.c
	{"corosync-qdevice", DeviceRefused, "Server doesn't support {feature}",
		"the QDevice lacks something that corosync.conf asks for"}, // qdevices/qdevice-net-msg-received.c
	{"corosync-qdevice", DeviceFailed, "Can't init nss{more}",
		"corosync-qdevice does not start: its certificate database is missing or unreadable"}, // qdevices/qdevice-model-net.c
	{"corosync-qdevice", DeviceFailed, "Can't read quorum.device.model cmap key.",
		"corosync-qdevice does not start: corosync.conf has no QDevice"}, // qdevices/qdevice-instance.c
	{"corosync-qdevice", DeviceFailed, "50:50 split algorithm works only if qdevice has exactly 1 vote. Node {id} has {votes} votes!",
		"corosync-qdevice ends: corosync.conf does not give the device one vote, as after its removal"},
	{"corosync-qdevice", DeviceFailed, "Can't register votequorum device. Error {error}",
		"corosync-qdevice does not start: Corosync does not accept the device"}, // qdevices/qdevice-votequorum.c
	{"corosync-qdevice", DeviceFailed, "Qdevice net daemon address is not defined{more}",
		"corosync-qdevice does not start: corosync.conf lacks the address of the server"}, // qdevices/qdevice-net-instance.c
	{"corosync-qdevice", DeviceFailed, "Lost connection with heuristics worker",
		"the process that runs the heuristics has ended"}, // qdevices/qdevice-heuristics-cmd.c
	{"corosync-qdevice", DeviceVote, "Cast vote timer is now scheduled every {interval}ms voting {vote}.",
		"the QDevice's decision: ACK gives this node the vote, NACK denies it"}, // qdevices/qdevice-net-cast-vote-timer.c, with debug
	{"corosync-qdevice", Routine, "qdevice_votequorum_poll called with old ring id",
		"the membership has just changed"}, // qdevices/qdevice-votequorum.c
	{"corosync-qnetd", DeviceClientLost, "Unhandled error when reading from client. Disconnecting client{more}",
		"the connection of a node broke, often over a certificate"}, // qdevices/qnetd-client-net.c
	{"corosync-qnetd", DeviceRefused, "Client doesn't sent {certificate}. Disconnecting client",
		"a node's certificate is not valid, or is for another cluster name"}, // qdevices/qnetd-client-msg-received.c
	{"corosync-qnetd", DeviceRefused, "TLS is required but doesn't started yet.{more}",
		"the server requires TLS, and a node has it switched off"}, // qdevices/qnetd-client-msg-received.c
	{"corosync-qnetd", DeviceRefused, "Received init message contains {reason}. Sending error reply",
		"a node does not fit the other clients of its cluster name"}, // qdevices/qnetd-client-msg-received.c
	{"corosync-qnetd", DeviceRefused, "Client requested {reason}. Sending error reply.",
		"a node asks for a setting that the server does not allow"}, // qdevices/qnetd-client-msg-received.c
	{"corosync-qnetd", DeviceRefused, "Maximum clients reached. Not accepting connection",
		"the server takes no more nodes"}, // qdevices/qnetd-client-net.c
	{"corosync-qnetd", DeviceFailed, "Can't open NSS DB directory{more}",
		"corosync-qnetd does not start: its certificate database is missing or unreadable"}, // qdevices/corosync-qnetd.c
}

# The true answer of each folder in pasted/. "is" has the cause and the confidence, "resets" how each boot ended.
# The answer, reasons, unknowns, advice and timeline together have to match "says", and must not match "never".
back-within-a-second: {is: unknown none, says: was back within a second, never: had not come back}
both-logs-given-one-asked-for: {is: network-cut likely, says: 'between app1 and app2.*whether app2 is node 2.*corosync.conf', never: 'log of node 2|No node (lost|left)'}
failed-to-receive: {is: failed-to-receive likely, says: FAILED TO RECEIVE, never: normal}
fenced-node-not-reset: {is: network-cut possible, resets: {elm: likely ha-watchdog}, says: guests of elm on other nodes, never: 'no node was fenced'}
french-months: &alder {is: network-cut likely, resets: {alder: ha-watchdog}, says: "^alder was fenced by Proxmox HA's watchdog soon after 06:31:05.*at 06:30:10", never: until at least the end of these logs}
indented-paste: *alder
journal-newest-first: *alder
wrapped-lines: *alder
left-and-did-not-leave: {is: admin-shutdown likely, says: '^Node 2 left the cluster cleanly.*on link 0', never: 'No node left|second Corosync link'}
lines-without-host: {is: knet-fault possible, says: 'came up.*no active link.*token was late'}
log-ends-while-waiting-for-device: {is: unknown none, says: whether gorse kept quorum, never: 'gorse kept quorum [(w]'}
mtu-discovery-aborts: {is: knet-fault possible, says: 'MTU of the interfaces.*version of libknet', never: '1472|No node|have quorum'}
parse-error-called-crash: {is: config-error certain, says: only valid for the Knet transport, never: crash}
parse-error-called-normal: {is: config-error certain, says: 'No interfaces defined.*/etc/hosts'}
peer-left-and-is-fenced: {is: unknown none, says: '^Node 2 disappeared.*to fence db-b', never: Proxmox}
second-start-status-18: {is: start-refused certain, says: another Corosync is already running, never: 'crashed|core'}
source-not-reachable: {is: knet-fault likely, says: discards the packets from node 2}
spare-link-off-ten-seconds: {is: network-cut likely, says: '^Link 1 .* for 12 s.*Another link carried', never: disappeared}
stonith-reboot-denied: {is: network-cut certain, resets: {erp1: fencing}, says: '^erp1 was fenced by Pacemaker at 05:13:05', never: 'HA guests|Proxmox|pvecm|erp2 kept quorum \('}
times-without-date: {is: unknown none, resets: {notes: ha-watchdog}, says: soon after 08:14:52, never: '0001|20\d\d'}

form-colours: {is: mtu possible}
form-german: &oak {is: corosync-stopped certain, resets: {oak: ha-watchdog}}
form-verbose: *oak
form-no-hostname: &lan {is: network-cut certain, resets: {kiln: ha-watchdog, mill: ha-watchdog}, says: between all nodes}
form-reverse: *lan
form-post: *lan
form-pager: {is: host-stall certain, says: 'stalled for 4.62 s.*could not be read in full'}

pve-all-isolated: {is: network-cut certain, resets: {pve1: ha-watchdog, pve2: ha-watchdog}, says: 'all nodes failed at 22:35:05: no packets got through for 1 min 57 s'}
pve-conf-edit: {is: none none, says: no problem}
pve-corosync-stopped: {is: corosync-stopped certain, resets: {pve2: ha-watchdog}, says: ^pve2 was fenced, never: HA on pve3 could not}
pve-cut-20s-arp-expired: {is: network-cut certain, says: 'pve3 on one side.*for 20 s.*No node was fenced'}
pve-delnode: {is: admin-shutdown certain, resets: {pve4: shutdown}, says: switched off pve4}
pve-disarm: {is: network-cut certain, says: 'pve2 on one side.*for 74 s.*No node was fenced'}
pve-fence-1: &fence {is: network-cut certain, resets: {pve2: ha-watchdog}, says: '^pve2 was fenced.*pve2 on one side and pve1 and pve3'}
pve-syslog-without-boots: *fence
pve-fence-with-api: *fence
pve-heal-20: {is: network-cut certain, says: 'pve2 on one side.*for 20 s.*No node was fenced'}
pve-heal-25: {is: network-cut certain, says: 'pve2 on one side.*for 26 s.*No node was fenced'}
pve-heal-2s-before-deadline: {is: network-cut certain, resets: {pve2: ha-watchdog}, says: 'too late.*no packets got through for 51 s'}
pve-heal-55: {is: network-cut certain, resets: {pve2: ha-watchdog}, says: 'too late.*no packets got through for 55 s'}
pve-idle-isolated: {is: network-cut certain, says: 'pve3 on one side.*for 81 s.*No node was fenced'}
pve-join: {is: none none, says: no problem}
pve-lrm-killed: {is: ha-daemon-died certain, resets: {pve2: ha-watchdog}}
pve-lrm-stopped: {is: network-cut certain, says: 'pve2 on one side.*for 81 s.*No node was fenced'}
pve-maintenance: {is: network-cut certain, says: 'pve2 on one side.*for 76 s.*No node was fenced'}
pve-orderly-reboot: &reboot {is: admin-shutdown certain, resets: {pve2: shutdown}, says: restarted pve2 on purpose}
pve-reboot-long: *reboot
pve-pmxcfs-hung: {is: pmxcfs-hang likely, resets: {pve2: ha-watchdog}, says: until then the network worked}
pve-pmxcfs-hung-on-idle-manager: {is: pmxcfs-hang likely, resets: {pve3: ha-watchdog}, never: 'network between|guests ran there'}
pve-pmxcfs-killed: {is: pmxcfs-crash certain, says: back within a second}
pve-power-loss: {is: host-hang possible, resets: {pve2: unknown-hard-stop}, says: a power failure}
pve-service-restarts: {is: corosync-stopped certain, says: restarted Corosync.*on pve2.*No node was fenced}
pve-three-incidents-one-log:
  is: pmxcfs-hang likely
  resets: {pve1: ha-watchdog, pve2: ha-watchdog}
  says: '^pve2 was fenced .* after 22:39:33.*pve1 and pve2 were fenced .* after 22:36:01.*all nodes failed.*pve3 on one side.*for 81 s'

both-nodes-called-localhost: {is: host-hang possible, resets: {two: unknown-hard-stop}, says: '^two stopped suddenly.*fenced two', never: localhost}
clock-wrong-by-years: {is: clock-step likely, says: '600 days behind.*BIOS clock'}
fenced-for-failed-stop: {is: fencing certain, resets: {sql1: fencing}, says: 'fencing sql1: resource failure.*sql1 left', never: 'disappeared|third vote'}
ha-finds-no-watchdog: {is: ha-daemon-died certain, says: 'HA does not work on board3.*watchdog-mux'}
hard-stop-then-wrong-clock: {is: host-hang possible, resets: {heron: unknown-hard-stop}, says: back after 37 min}
kernel-oops-is-no-fault: {is: kernel-panic likely, says: with an oops}
manager-log-alone: {is: unknown none, says: '^The HA manager on elm lost fir by 10:12:05'}
one-pair-cut: {is: network-cut certain, says: '^The network between ash and cob failed.*until at least the end of these logs.*bay kept logging at that time, and lost no link', never: for 8 s}
own-id-taken-from-ring-id: {is: none none, says: 'no problem after that.*on node 1 and node 2', never: 'node 3|worth a look'}
pacemaker-panics-node: {is: unknown none, resets: {kiln-b: sbd}, says: 'asked for the reset, with the reason "Quorum lost"'}
reboot-in-warnings-only: {is: unknown none, resets: {skua: unknown-hard-stop}, says: clean reboot, never: suddenly}
sbd-finds-no-disk: {is: sbd certain, says: none of its shared disks}
stalled-and-alone: {is: host-stall certain, says: only member, never: 'network works|No node lost'}
two-links-one-after-the-other: {is: network-cut likely, says: '^Link 1 .* for 3 min 26 s.*Link 0 .* for 18 s', never: until at least the end of these logs}

pve-corosync-hung: {is: unknown none, resets: {pve2: ha-watchdog}, says: 'pve2 disappeared.*probably hung.*it is not the cause', never: 'Somebody stopped|network between'}
pve-countdown-for-healthy: {is: network-cut certain, says: 'pve2 on one side.*for 76 s'}
pve-cut-then-stall: {is: network-cut certain, resets: {pve2: ha-watchdog}, says: 'pve2 on one side.*for 2 min 55 s', never: 'for 77 s|all nodes failed'}
pve-device-lost-split:
  is: network-cut certain
  resets: {pve3: ha-watchdog, pve4: ha-watchdog}
  says: '^pve3 and pve4 were fenced.*between pve1 and pve2 on one side and pve3 and pve4.*QDevice is not providing its vote'
  never: all nodes failed
pve-expected-1: {is: ha-daemon-died certain, resets: {pve2: ha-watchdog}, says: 'Before that.*pve2 on one side.*2 min 52 s'}
pve-first-joins: {is: unknown none, says: 'when a node is added.*for 5 s'}
pve-ha-rules: {is: host-hang possible, resets: {pve2: unknown-hard-stop}, says: 'in the middle of a shutdown: the cause was a power failure.*vm:203 and vm:205 did not start', never: 'retries|QDevice|no crash'}
pve-idle-manager: {is: pmxcfs-hang likely, resets: {pve3: ha-watchdog}}
pve-lrm-stuck: {is: unknown none, resets: {pve2: ha-watchdog}, says: 'pve2 disappeared.*probably hung.*it is not the cause', never: 'storage hung|exited cleanly|Somebody stopped'}
pve-rolling-update: {is: admin-shutdown certain, resets: {pve2: shutdown, pve3: shutdown}}
wrong-clock-without-step: {is: host-hang possible, resets: {heron: unknown-hard-stop}, says: back after 37 min}

all-nodes-lose-power:
  is: power-loss likely
  resets: {elm: unknown-hard-stop, fir: unknown-hard-stop, oak: unknown-hard-stop, yew: unknown-hard-stop}
  says: '^elm, fir, oak and yew stopped suddenly.*circuit.*UPS'
  never: 'BIOS|other incident'
back-after-five-days: {is: unknown none, says: was back after 5 days, never: had not come back}
entry-twice-in-the-database: {is: pmxcfs-stopped certain, says: 'one name twice.*sqlite3.*nothing below it.*moving config.db', never: 'journalctl -u|Somebody|older'}
files-under-the-mount-point: {is: pmxcfs-stopped certain, says: '/etc/pve is not empty.*move the files', never: 'journalctl -u|Somebody'}
old-file-resets-the-others:
  is: sync-hang likely
  resets: {anise: ha-watchdog, basil: ha-watchdog, chive: ha-watchdog}
  says: 'dill had joined and immediately left again.*update Corosync.*changed while the node was offline'
  never: other incident
one-node-flaps-all-day: {is: network-cut possible, says: '^[^\n]*12 times in 12 h 36 min, always affecting ruby.*card of ruby.*quorumwatch advise', never: perhaps related}
out-of-memory-then-reset: {is: host-hang likely, resets: {flint: unknown-hard-stop}, says: '^flint ran out of memory.*memory of the guests', never: 'power|pmxcfs'}
packets-of-a-foreign-corosync: {is: authkey possible, says: 'does not harm.*QDevice host.*tcpdump', never: does not recognize}
picked-lines-look-like-a-shutdown: {is: unknown none, says: '^Node 1 disappeared.*back after 1 h 30 min', never: cleanly}
program-taken-for-host: {is: config-error certain, says: '^Corosync on fern rejects', never: '3120'}
start-of-pmxcfs-dropped: {is: pmxcfs-stopped certain, says: 'cycle in the order of units.*systemctl start pve-cluster', never: no problem}
sync-without-its-end: {is: sync-hang possible, says: 'did not finish synchronizing for at least 50 s.*will be fenced.*do not try to disarm HA', never: 'no problem|help, disarm'}
three-logs-four-nodes: {is: packet-loss certain, says: '^The network between dulse and wrack loses packets.*quorumwatch advise', never: 'node \d'}
token-lost-nobody-left: {is: unknown none, says: '^[^\n]*no node left.*network is the first suspect', never: 'what followed|whether ibis'}
watchdog-client-killed: {is: ha-daemon-died certain, resets: {fjord: ha-watchdog}, says: lvguard.service died, never: Proxmox HA daemon}

pve-disk-full: {is: disk-full certain, resets: {pve3: ha-watchdog}, says: '^pve3 was fenced.*disk of pve3 is full.*zfs list -o space', never: 'on purpose|other incident|did not respond to'}
pve-forced-after-reset: {is: network-cut certain, resets: {pve1: ha-watchdog}, says: 'pvecm expected.*run twice', never: will not fence}
pve-guest-starts-late: {is: unknown none, says: HA started vm:107 on pve2 only at 00:13:52, never: 'did not start on another|replicated'}
pve-second-cut: {is: network-cut certain, resets: {pve1: ha-watchdog}, says: '^pve1 was fenced.*pve1 on one side.*pvecm expected.*split brain.*pve1 stopped suddenly', never: BIOS}
pve-shutdown: {is: admin-shutdown certain, resets: {pve1: shutdown, pve2: shutdown, pve3: shutdown}, says: 'pve1, pve2 and pve3 on purpose', never: Somebody stopped}
pve-storage-hang: {is: storage-hang possible, says: waited for a guest to start}
host-fence: &bond
  is: network-cut likely
  resets: {pve1: ha-watchdog}
  says: '^pve1 was fenced.*failed at 23:53:17.*No node was down'
  never: 'too late|log around 23:3|disappeared'
host-fence-last-minutes: *bond
host-panic: {is: host-hang possible, resets: {pve1: unknown-hard-stop}, says: 'stopped suddenly.*its start was interrupted'}
host-short-cut: {is: network-cut possible, says: no packets got through for 2 s}
host-short-pauses: {is: unknown none, says: '^Node 3 disappeared.*back after 20 s'}

corosync-takes-no-messages: {is: sync-hang possible, says: '^Corosync on comfrey accepted no messages.*10 s.*corosync-cfgtool -n'}
fence-without-a-line-of-ha: {is: unknown none, resets: {rowan: unknown-hard-stop}, says: '^rowan lost quorum.*fencing is a possible cause.*within minutes.*journalctl', never: 'likely fenced|because HA was active'}
hang-left-out-of-the-answer: {is: nic-hang certain, says: 'card of teasel hung.*no quorum'}
leap-day-is-no-log: {is: unknown none, says: '^Contact with node 3 was lost at 16:31:48'}
no-priority-no-remedy: {is: none none, says: '^On box1, Corosync runs without its priority.*do: allow.*CAP_SYS_NICE'}
no-quorum-is-not-said: {is: unknown none, says: '^yarrow had no quorum \(no contact with the majority.*pvecm status'}
not-ready-line-not-known: {is: unknown none, says: 'refuses clients.*normal.*if it persists', never: does not recognize}
one-second-called-a-crash: {is: unknown none, says: 'back after 1 s; no node left', never: 'crash|disappeared|power'}
own-port-down-blamed-on-peer: {is: network-cut likely, says: '^The ports eno1 and eno2 of alder.*do: check the switch.*100 Mbit/s', never: 'crash|disappeared'}
qnetd-exits-in-a-container: {is: quorum-device likely, says: 'corosync-qnetd exits with an error \(2 times.*output of corosync-qnetd', never: 'no fault|WARN|INFO'}
ring-forms-again-and-again: {is: ring-unsettled possible, says: '^The membership is unstable.*24 times.*every 5 s.*one direction'}
stop-timeout-not-linked: {is: fencing likely, says: '^Pacemaker fences db1 because the resource app-main did not stop there within 5 min', never: does not recognize}
unknown-line-leads-the-advice: {is: unknown none, says: '^dunlin lost contact with plover.*do: get the full log of plover', never: does not recognize}
consensus-expires-without-end: {is: unknown none, says: 'web3.*5 times.*cannot form a ring.*ring addresses.*firewall', never: no fault}
corosync-ends-under-pacemaker: {is: corosync-stopped likely, says: '^Corosync exited cleanly on kvm2 at 16:02:31.*who or what', never: 'does not recognize|Somebody'}
no-address-in-the-migration-network: {is: migration-failed certain, says: '^HA could not move ct:231 to larch.*no address.*198.51.100.0/24.*datacenter.cfg', never: forums}
failback-fails-eight-times: {is: migration-failed certain, says: '^HA tried 8 times to move vm:152 to ash'}
halves-part-four-times: {is: packet-loss possible, says: 'no quorum .* 4 times, for up to 7 s.*arping -D', never: '7 times|ash on one side'}
node-outlives-its-fence: {is: fencing likely, says: 'fenced db1 .* did not reboot', never: '\(reboot\)'}
pacemaker-loses-a-peer: {is: unknown none, says: 'web3.*that node left the cluster.*read the log of that node', never: 'member: it joined'}
reload-cannot-set-dscp: {is: config-error certain, says: 'old value of totem.ip_dscp.*one node at a time', never: 'full logs'}

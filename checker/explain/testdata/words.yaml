# A pattern for each sentence of expected.yaml, in the same order: the answer has to match those of title, says, unknown and advice, and must not match those of never.
# Patterns ignore case.
big-messages-vanish:
  title: 'large packets are dropped'
  says: ['same few messages are requested repeatedly.*links stay up: small packets pass', 'small packets pass', '/etc/pve probably hangs on all nodes, although they have quorum']
  never: ['links? (failed|went down)|lost quorum for|had no quorum', 'no problem']
  unknown: ['whether packet size is the reason \(a defect .* looks the same\), and which path']
  advice: ['ping -M do -s 1472 ADDRESS \(8972', 'knet_mtu']
bridge-loop:
  title: 'loop or an echo'
  says: ['packets that ivy and jay had sent came back', 'links went down and came back each time', 'no node left the cluster']
  never: ['cable of|network card']
  unknown: ['where the loop is']
  advice: ['two connections to the network.*loop protection or STP', 'dedicated Corosync link on another switch']
corosync-segfault:
  title: 'Corosync.* crashed on birch.*7 h 31 min'
  says: ['crashed on birch.*systemd does not restart Corosync automatically', 'birch had no quorum for 7 h 31 min and continued to run, so HA was not active', 'Corosync 3\.0\.2 was usually installed with libknet 1.11 or 1.12, which have known crashes']
  never: ['network.*(failed|loses)', 'birch (was (reset|fenced)|rebooted|started again)']
  unknown: ['where in the program it crashed .*, and the version of libknet']
  advice: ['updates, especially corosync and libknet1', 'monitor corosync.service']
corosync-stopped-ha-armed:
  title: 'oak was fenced.*for about 60 s.*somebody stopped Corosync'
  says: ['somebody stopped Corosync.*on oak.*on request', 'HA fences a node that cannot renew its lock.*ash kept quorum|the network works.*HA fences a node', 'HA had not been disarmed']
  never: ['network.*failed', 'Corosync.*crashed|it crashed']
  unknown: ['who stopped it, and why']
  advice: ['disarm HA .*switch.md#disarm-ha.*maintenance.*watchdog closed \(disabled\)']
host-stood-still:
  title: 'bass stalled.*no node was fenced'
  says: ['bass stalled for 4.62 s and then continued.*network works', 'alto and viola never lost contact with each other', 'no node lost quorum.*no node left']
  never: ['network.*failed', 'bass lost its (links|network)']
  unknown: ['why bass stalled: overload, swapping, firmware, a paused']
  advice: ['check bass at 20:17:2. for high load, lack of memory.*hypervisor.*raising the token timeout.*only hides the fault']
lan-gone-two-reset:
  title: 'kiln and mill were fenced.*network between all nodes failed.*3 min'
  says:
    - 'all nodes lost contact with all others at the same time, so the shared network failed, not a node'
    - 'kiln and mill were fenced by Proxmox HA.*no quorum.*for about 60 s.*not a crash'
    - 'loom had no quorum .* and continued to run, so HA was not active there'
    - 'only one Corosync link.*10\.20\.8\.17.*was unreachable at the same moment'
  never: ['panic|power failed', 'kiln (failed|crashed)']
  unknown: ['which part of the network failed \(switch, cable, uplink\), and why']
  advice: ['second Corosync link over another switch', 'do not put guests under HA unless they need it', 'check the switch''s log']
loss-grows:
  title: 'between viola and violin on one side and alto, bass and cello on the other loses packets'
  says: ['only between these two sides, never within', 'token timed out, but no node left', 'clock of viola is 38 s ahead of the others']
  never: ['viola failed', 'violin? (is|was) (ill|faulty)|stalled']
  unknown: ['how high the packet loss is']
  advice: ['check the path between .*second Corosync link over another uplink']
node-froze:
  title: 'pine stopped suddenly.*1 h 44 min'
  says: ['no shutdown, no watchdog and no panic', '2 programs had crashed before on CPU 3 \(core 4.*faulty hardware.*freeze', 'HA was not active on pine, so its watchdog did not fence it']
  never: ['pine was (reset|fenced) by|because.*no quorum', 'because the power failed']
  unknown: ['freeze, a power failure or the reset button: they look the same']
  advice: ['check memory.*BIOS and microcode', 'kernel\.panic=10.*hardlockup_panic=1.*netconsole or a serial console']
nothing-to-see:
  title: 'no problem'
  says: ['worked normally.*']
  never: ['because|failed|stood still|loses', 'no active links']
  unknown: ['everything after 2026-05-30 21:32:59, where the logs end; Corosync does not log short stalls']
  advice: ['if something did happen, collect the full logs of all nodes for that time']
old-config-after-absence:
  title: 'refuses to run on delta.*changed while the node was offline.*Before that.*network card of delta hung'
  says: ['network card of delta hung.*e1000e', 'version 22, but the other nodes have version 23', 'echo kept quorum \(5 of 6 nodes\)']
  never: ['network (is|between .*) (broken|failed)']
  unknown: ['how and why delta was restarted']
  advice: ['copy /etc/corosync/corosync.conf from a healthy node to delta, then systemctl start corosync, then systemctl restart pve-cluster', 'tso off gso off.*another card', 'only while all nodes are online']
one-link-of-two-flaps:
  title: 'between viola on one side and alto and bass on the other loses packets on link 0'
  says: ['only link 0 is affected. another link carried the traffic', 'quorum was never in danger.*no node left the cluster']
  never: ['viola (failed|stopped|stood)', 'viola (lost|had no) (its network|quorum)']
  unknown: ['how high the packet loss is, and in which direction']
  advice: ['quorumwatch advise.*check the path between viola.*on link 0: cables.*VPN']
one-way-loss:
  title: 'between viola on one side and alto and bass on the other loses packets'
  says: ['only between these two sides', 'alto and bass lost each other as members of the cluster without any fault between them', 'alto had no quorum.*bass had no quorum.*HA would have fenced.*viola had no quorum']
  never: ['between alto and bass (failed|loses)', 'towards viola|only one direction']
  unknown: ['in which direction']
  advice: ['error counters.*measure both directions separately']
other-authkey:
  title: 'sued cannot communicate with the rest of the cluster, because its key'
  says: ['arrive on both sides and cannot be decrypted', 'network works.*nord kept quorum', 'began when Corosync was started on sued at 02:06:20.*changed at some earlier time|changed at some earlier time.*began when Corosync was started on sued at 02:06:20']
  never: ['link.*failed|firewall|network between']
  unknown: ['who changed the key, and when']
  advice: ['sha256sum /etc/corosync/authkey; copy it from a healthy node to sued \(mode 400\), then systemctl restart corosync']
planned-shutdown:
  title: 'somebody switched off ebb on purpose.*6 min'
  says: ['on purpose.*back after 6 min', 'no other node lost quorum.*"fence" and "fencing".*only mean', 'HA could not start ct:117 and ct:118 elsewhere: no such logical volume']
  never: ['ebb (was fenced|crashed|lost its power)|stopped suddenly', 'reset by Proxmox']
  unknown: ['who did it']
  advice: ['put ct:117 and ct:118 on shared or replicated storage, or tie them to their node with a strict HA rule', 'maintenance mode.*shutdown policy to freeze', 'clear their error state \(.*disabled, move the configuration back, start\)']
power-lost-for-days:
  title: 'quay stopped suddenly, most likely because the power failed.*11 days'
  says: ['no shutdown, no watchdog and no panic', 'off for 11 days. A reset takes much less time', 'rope kept quorum \(2 of 3 nodes\)']
  never: ['quay was (reset|fenced) by', 'network between']
  unknown: ['the power supply, the socket or a fuse failed, or somebody pulled the plug; a freeze .* looks the same']
  advice: ['event log of the node''s management board.*standby power', 'check the circuit']
quorum-device-decides:
  title: 'between alto and viola failed.*viola had no quorum'
  says: ['between alto and viola failed.*26 s.*both sides kept logging, so neither of them failed', 'alto kept quorum .*with the extra vote of the QDevice', 'viola had no quorum for 20 s; quorum returned before HA would have fenced']
  never: ['viola crashed', 'QDevice (failed|did not)']
  unknown: ['which part of the network failed']
  advice: ['second Corosync link']
root-disk-full:
  title: 'disk of ruby is full.*nothing under /etc/pve can be changed'
  says: ['/etc/pve is a database on the root disk.*all writes fail.*with or without quorum', 'no node lost quorum']
  never: ['had no quorum|network']
  unknown: ['what filled the disk', 'whether HA guests run on ruby.*after 60 s']
  advice: ['free space on /.*restart pve-cluster.*80 %']

# Updates and reboots the nodes of a Proxmox VE cluster, one at a time: see docs/guide/reboot.md.
# The names in the inventory must be those of corosync.conf: ansible-playbook -i hosts update.yml
- name: Update one node at a time
  hosts: proxmox
  serial: 1
  any_errors_fatal: true
  gather_facts: false
  vars:
    node: "{{ inventory_hostname }}"
    may_stop: quorumwatch preflight stop {{ node | quote }} --wait 15m
    # The migrations of guests outside of HA, each as its command, its target and its options.
    moves: "{{ answer.stdout_lines | select('match', 'On ') | join | regex_findall('((?:qm|pct) migrate [0-9]+) ([^ ]+)((?: --[a-z-]+)*)') }}"
    next: "{{ answer.stdout_lines | select('match', 'Next:') | join }}"
    afterwards: "{{ answer.stdout_lines | select('match', 'Afterwards:') | join }}"
    migration: "ha-manager migrate [^ ]+ [^ ]+"
    # A noout that somebody else has set is theirs to unset.
    noout: '"flags": *"([^"]*,)?noout[,"]'

  tasks:
    - name: Wait until the cluster can spare this node
      ansible.builtin.command: "{{ may_stop }} --ignore-guests"
      register: answer
      changed_when: false

    - name: End before any change if a guest is not known to arrive, or the ring may not stand it
      ansible.builtin.fail:
        msg: "A guest cannot migrate, or that is unknown. Move or stop it yourself: {{ answer.stdout }}"
      when: answer.stdout is search('(?m)^(Not moved|Stays):|^ +[?] +unknown |^Next:.* relocate ')

    - name: Move the guests outside of HA away
      ansible.builtin.command: "{{ item[0] }} {{ item[1] }}{{ item[2] }}"
      loop: "{{ moves }}"

    - name: Send guests of HA to their replica, or to a node that suits them
      ansible.builtin.command: "{{ item }}"
      loop: "{{ next | regex_findall(migration) }}"

    - name: Begin the maintenance
      ansible.builtin.command: ha-manager crm-command node-maintenance enable {{ node | quote }}

    - name: Wait until HA has moved its guests
      ansible.builtin.command: ha-manager status
      register: ha
      until: ha.rc == 0 and ha.stdout is not search('[(]' ~ node ~ ', (started|starting|migrate|relocate|freeze)[)]')
      retries: 360
      delay: 5
      changed_when: false

    - name: Read the flags of Ceph
      ansible.builtin.command: { cmd: ceph osd dump --format json, removes: /etc/pve/ceph.conf }
      register: osd_map
      changed_when: false

    - name: Keep Ceph from moving data
      ansible.builtin.command: { cmd: ceph osd set noout, removes: /etc/pve/ceph.conf }
      when: osd_map.stdout is not search(noout)

    - name: Update the packages
      ansible.builtin.apt:
        update_cache: true
        upgrade: dist

    - name: Ask again
      ansible.builtin.command: "{{ may_stop }}"
      changed_when: false

    - name: Reboot
      ansible.builtin.reboot:
        reboot_timeout: 1800

    - name: Wait until the node has joined the cluster again, where it may have started a guest that was off
      ansible.builtin.command: "{{ may_stop }} --ignore-guests"
      changed_when: false

    - name: Wait until its /etc/pve has quorum
      ansible.builtin.command: ha-manager status
      register: ha
      until: ha.rc == 0 and 'quorum OK' in ha.stdout
      retries: 360
      delay: 5
      changed_when: false

    - name: Wait until all OSDs are up
      ansible.builtin.command: { cmd: ceph health detail, removes: /etc/pve/ceph.conf }
      register: health
      until: health.rc == 0 and 'OSD_DOWN' not in health.stdout
      retries: 360
      delay: 5
      changed_when: false

    - name: Let Ceph move data again
      ansible.builtin.command: { cmd: ceph osd unset noout, removes: /etc/pve/ceph.conf }
      when: osd_map.stdout is not search(noout)

    - name: End the maintenance
      ansible.builtin.command: ha-manager crm-command node-maintenance disable {{ node | quote }}

    - name: Move the guests outside of HA back
      ansible.builtin.command: "{{ item[0] }} {{ node | quote }}{{ item[2] }}"
      loop: "{{ moves }}"
      delegate_to: "{{ item[1] }}"

    - name: Let HA end the maintenance
      ansible.builtin.command: sleep 60
      when: afterwards is search(migration)
      changed_when: false

    - name: Bring back the guests of HA that were sent away
      ansible.builtin.command: "{{ item }}"
      loop: "{{ afterwards | regex_findall(migration) }}"

    - name: Let HA take up these requests
      ansible.builtin.command: sleep 20
      when: afterwards is search(migration)
      changed_when: false

    - name: Wait until HA has moved them
      ansible.builtin.command: ha-manager status
      when: afterwards is search(migration)
      register: ha
      until: ha.rc == 0 and ha.stdout is not search(', (migrate|relocate)[)]')
      retries: 360
      delay: 5
      changed_when: false

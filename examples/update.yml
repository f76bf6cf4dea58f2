# Updates and reboots the nodes of a Proxmox VE cluster, one at a time: see docs/guide/reboot.md.
# The names in the inventory must be those of corosync.conf: ansible-playbook -i hosts update.yml
# With --check it only examines the nodes, and prints the commands that would move their guests.
- name: Examine all nodes before the first one is changed
  hosts: proxmox
  any_errors_fatal: true
  gather_facts: false
  vars: &vars
    preflight: quorumwatch preflight stop {{ inventory_hostname | quote }}
    answer: "{{ asked.stdout | default('{}', true) | from_json }}"
    # The cluster can spare the node, and each of its guests is known to arrive on another node without the shutdown of a VM.
    ready: >-
      {{ asked.rc == 0 and answer.stays is undefined
         and 'unknown' not in answer.checks | map(attribute='topic')
         and 'not-live' not in answer.guests | default([]) | map(attribute='reason', default='') }}
    ha_status: pvesh get /cluster/ha/status/current --output-format json

  tasks:
    - &examine
      name: Examine the node
      check_mode: false
      block:
        - name: Ask whether the node can be emptied and rebooted
          ansible.builtin.command: "{{ preflight }} --json --ignore-guests {{ patience | default('') }}"
          register: asked
          changed_when: false
          failed_when: false

        - name: End with the reason if it cannot
          ansible.builtin.command: "{{ preflight }}"
          when: not ready | bool
          changed_when: false
          failed_when: true

        - name: Show the commands, which are also those for finishing the node by hand
          ansible.builtin.debug:
            msg: "{{ answer | dict2items | selectattr('key', 'in', ['commands', 'next', 'afterwards', 'returns']) | items2dict }}"

- name: Update one node at a time
  hosts: proxmox
  serial: 1
  any_errors_fatal: true
  gather_facts: false
  vars:
    <<: *vars
    patience: --wait 15m

  tasks:
    - name: End a dry run here
      ansible.builtin.meta: end_play
      when: ansible_check_mode

    - *examine

    - name: Migrate the guests outside of HA
      ansible.builtin.shell: "{{ item.command }}"
      loop: "{{ answer.commands | default([]) }}"

    # The answer has only the commands that this node needs: none for HA without HA, and no noout if that is set already.
    - name: Set noout, and let HA move its guests
      ansible.builtin.shell: "{{ answer.next }}"
      when: answer.next is defined

    - name: Wait until the node is empty
      ansible.builtin.command: "{{ preflight }} --json"
      register: latest
      until: latest.rc == 0 and (latest.stdout | from_json).guests is undefined
      retries: 360
      delay: 5
      changed_when: false

    - name: Update the packages
      ansible.builtin.apt:
        update_cache: true
        upgrade: dist

    - name: Ask again
      ansible.builtin.command: "{{ preflight }} {{ patience }}"
      changed_when: false

    - name: Reboot
      ansible.builtin.reboot:
        reboot_timeout: 1800

    - name: Wait until the node has joined the cluster again, where it may have started a guest that was off
      ansible.builtin.command: "{{ preflight }} {{ patience }} --ignore-guests"
      changed_when: false

    - name: Wait until its /etc/pve has quorum
      ansible.builtin.command: "{{ ha_status }}"
      register: ha
      until: ha.rc == 0 and 'OK' in ha.stdout | from_json | selectattr('type', 'eq', 'quorum') | map(attribute='status')
      retries: 360
      delay: 5
      changed_when: false

    - name: Wait until all OSDs are up
      ansible.builtin.shell: if [ -e /etc/pve/ceph.conf ]; then ceph health --format json; else echo {}; fi
      register: health
      until: health.rc == 0 and 'OSD_DOWN' not in (health.stdout | from_json).checks | default({})
      retries: 360
      delay: 5
      changed_when: false

    - name: End the maintenance, and unset noout
      ansible.builtin.shell: "{{ answer.afterwards }}"
      when: answer.afterwards is defined

    - name: Bring back the guests outside of HA
      ansible.builtin.shell: "{{ item.command }}"
      loop: "{{ answer.returns | default([]) }}"
      delegate_to: "{{ item.node | default(inventory_hostname) }}"

    - name: Let HA begin to bring its guests back
      ansible.builtin.command: sleep 60
      when: answer.afterwards is defined
      changed_when: false

    - name: Wait until HA has moved them
      ansible.builtin.command: "{{ ha_status }}"
      register: ha
      until: ha.rc == 0 and not ha.stdout | from_json | map(attribute='crm_state', default='') | intersect(['migrate', 'relocate'])
      retries: 360
      delay: 5
      changed_when: false

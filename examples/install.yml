# Installs or upgrades quorumwatch on the nodes of one Proxmox VE cluster, and configures it: see docs/guide/install.md.
# Run: ansible-playbook -i hosts install.yml -e quorumwatch_package=/path/to/quorumwatch.deb
#
# Two optional variables of the inventory have the keys of examples/quorumwatch.yaml. A file whose variable is not set stays as it is.
#
#   quorumwatch_node:      # for /etc/quorumwatch/quorumwatch.yaml on each node
#     web: {listen: ["127.0.0.1:8412", "{{ ansible_host }}:8412"]}
#   quorumwatch_cluster:   # for /etc/pve/priv/quorumwatch.yaml, which all nodes share
#     sites: [{name: north, nodes: [pve1, pve2]}, {name: south, nodes: [pve3]}]
- name: Install and configure quorumwatch
  hosts: proxmox
  any_errors_fatal: true
  gather_facts: false
  vars:
    shared_file: /etc/pve/priv/quorumwatch.yaml
    shared_text: "{{ quorumwatch_cluster | to_nice_yaml }}"

  tasks:
    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ quorumwatch_package }}"
        dest: /var/cache/quorumwatch.deb
        mode: "0644"
      register: copied

    - name: Install it, which starts the agent
      ansible.builtin.apt:
        deb: /var/cache/quorumwatch.deb
      when: not (ansible_check_mode and copied is changed) # A dry run has not copied it.

    - name: Write the settings of the node
      ansible.builtin.copy:
        content: "{{ quorumwatch_node | to_nice_yaml }}"
        dest: /etc/quorumwatch/quorumwatch.yaml
        mode: "0640"
        validate: quorumwatch config check --config %s
      when: quorumwatch_node is defined
      diff: false # The settings may contain passwords.
      notify: Restart the agent

    - name: Write the settings of the cluster, which the agents take up by themselves
      run_once: true
      no_log: true
      when: quorumwatch_cluster is defined
      block:
        - name: Compare them with the shared file
          ansible.builtin.command: { cmd: "cmp -s - {{ shared_file }}", stdin: "{{ shared_text }}" }
          register: compared
          check_mode: false
          changed_when: compared.rc != 0
          failed_when: false

        # The module copy changes the owner and the mode of its temporary file, which /etc/pve mostly refuses.
        - name: Replace the shared file
          ansible.builtin.command: { cmd: "tee {{ shared_file }}", stdin: "{{ shared_text }}" }
          when: compared is changed

    - name: Restart the agents whose settings have changed, before a mistake in the shared file can end the play
      ansible.builtin.meta: flush_handlers

    - name: Check both files
      ansible.builtin.command: quorumwatch config check
      changed_when: false

  handlers:
    - name: Restart the agent
      ansible.builtin.command: systemctl restart quorumwatch

- name: Write ha.cf and authkeys
  ansible.builtin.command:
    argv: "{{ [quorate_program, 'init', '--file', quorate_source, '--authkey', 'file://cluster.key'] + quorate_flags }}"
    chdir: "{{ quorate_directory }}"
    stdin: "{{ quorate_input }}"
  check_mode: false
  register: quorate_init
  changed_when: quorate_init.rc == 0 and (quorate_init.stdout | from_json).changed

- name: Note whether this machine is the arbiter
  ansible.builtin.set_fact:
    quorate_is_arbiter: "{{ (quorate_init.stdout | from_json).arbiter }}"

- name: Start the service
  ansible.builtin.systemd:
    name: "{{ 'quorate-arbiter' if quorate_is_arbiter else 'quorate' }}"
    state: started
    enabled: true
  register: quorate_service
  when: quorate_start_command | length == 0

- name: Start the daemon without systemd
  ansible.builtin.shell: |
    {% if quorate_is_arbiter %}
    {{ quorate_program | quote }} status >/dev/null 2>&1 || [ $? = 1 ] && exit
    {% else %}
    {{ quorate_program | quote }} cl_status hbstatus >/dev/null 2>&1 && exit
    {% endif %}
    echo stopped
    {{ '' if ansible_check_mode else quorate_start_command }}
  check_mode: false
  register: quorate_started
  changed_when: quorate_started.stdout_lines[:1] == ['stopped']
  when: quorate_start_command | length > 0

# A new machine has no quorum until the file is applied, so a node that was set up before comes first.
- name: Choose the node that applies the file
  ansible.builtin.set_fact:
    quorate_applies: "{{ inventory_hostname in (quorate_nodes | rejectattr('quorate_init.changed') | list + quorate_nodes)[:1] | map(attribute='inventory_hostname') }}"
  vars:
    quorate_nodes: "{{ ansible_play_batch | map('extract', hostvars) | selectattr('quorate_is_arbiter', 'defined') | rejectattr('quorate_is_arbiter') | list }}"

- name: Wait for quorum there
  ansible.builtin.command:
    argv: ["{{ quorate_program }}", crm_node, --quorum]
  register: quorate_quorum
  until: quorate_quorum.stdout | default('') == '1'
  retries: "{{ quorate_quorum_timeout }}"
  delay: 1
  changed_when: false
  when: not ansible_check_mode and quorate_applies

- name: Apply the cluster file on one node
  ansible.builtin.command:
    argv: "{{ [quorate_program, 'apply', quorate_source, '--authkey', 'file://cluster.key'] + quorate_flags + (['--yes'] if quorate_allow_removal | bool else []) }}"
    chdir: "{{ quorate_directory }}"
    stdin: "{{ quorate_input }}"
  check_mode: false
  register: quorate_apply
  changed_when: quorate_apply.stdout is match('{') and (quorate_apply.stdout | from_json).changed
  when:
    - quorate_applies
    - not (ansible_check_mode and (quorate_service is changed or quorate_started is changed))

- name: Show what differs
  ansible.builtin.debug:
    msg: "{{ quorate_apply.stderr_lines }}"
  when: quorate_apply is changed

- name: Wait for quorum on all nodes
  ansible.builtin.command:
    argv: ["{{ quorate_program }}", crm_node, --quorum]
  register: quorate_quorum
  until: quorate_quorum.stdout | default('') == '1'
  retries: "{{ quorate_quorum_timeout }}"
  delay: 1
  changed_when: false
  when: not ansible_check_mode and not quorate_is_arbiter

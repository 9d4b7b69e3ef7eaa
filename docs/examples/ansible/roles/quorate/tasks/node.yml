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

# A node gets new timers from apply, and the arbiter from a restart.
- name: Start the service
  ansible.builtin.systemd:
    name: "{{ 'quorate-arbiter' if quorate_is_arbiter else 'quorate' }}"
    state: "{{ 'restarted' if quorate_is_arbiter and quorate_init is changed else 'started' }}"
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

- name: Wait for quorum
  ansible.builtin.command:
    argv: ["{{ quorate_program }}", crm_node, --quorum]
  register: quorate_quorum
  until: quorate_quorum.stdout | default('') == '1'
  retries: "{{ quorate_quorum_timeout }}"
  delay: 1
  changed_when: false
  when: not ansible_check_mode and not quorate_is_arbiter

- name: Apply the cluster file on one node
  ansible.builtin.command:
    argv: "{{ [quorate_program, 'apply', quorate_source] + quorate_flags + (['--yes'] if quorate_allow_removal | bool else []) }}"
    chdir: "{{ quorate_directory }}"
    stdin: "{{ quorate_input }}"
  check_mode: false
  register: quorate_apply
  changed_when: quorate_apply.stdout is match('{') and (quorate_apply.stdout | from_json).changed
  vars:
    quorate_nodes: "{{ ansible_play_batch | map('extract', hostvars) | selectattr('quorate_is_arbiter', 'defined') | rejectattr('quorate_is_arbiter') | map(attribute='inventory_hostname') }}"
  when:
    - inventory_hostname in quorate_nodes[:1]
    - not (ansible_check_mode and (quorate_service is changed or quorate_started is changed))

- name: Show what differs
  ansible.builtin.debug:
    msg: "{{ quorate_apply.stderr_lines }}"
  when: quorate_apply is changed

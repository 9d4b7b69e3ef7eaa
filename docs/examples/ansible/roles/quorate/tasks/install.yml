- name: Install from the repositories
  ansible.builtin.package:
    name: "{{ quorate_package }}"
  register: quorate_installed
  when: quorate_package | length > 0 and quorate_format not in ['.deb', '.rpm']

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ quorate_package }}"
    dest: "{{ quorate_package_copy }}"
    mode: "0644"
  register: quorate_copied
  diff: false
  when: quorate_format in ['.deb', '.rpm']

# A newer file is an upgrade, which restarts the daemon in place, so one node at a time.
- name: Install the file
  throttle: 1
  when: not (ansible_check_mode and quorate_copied is changed)
  block:
    - name: Install the deb
      ansible.builtin.apt:
        deb: "{{ quorate_package_copy }}"
      register: quorate_deb
      when: quorate_format == '.deb'

    # As for "dnf install FILE", a file that the administrator names needs no signature.
    - name: Install the rpm
      ansible.builtin.dnf:
        name: "{{ quorate_package_copy }}"
        disable_gpg_check: true
      register: quorate_rpm
      when: quorate_format == '.rpm'

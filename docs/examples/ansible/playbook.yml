# ansible-playbook -i inventory playbook.yml -e @secrets.yml
# The group "cluster" has the machines of cluster.yaml. secrets.yml, best kept with ansible-vault, sets quorate_key.
- name: Set up the cluster
  hosts: cluster
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: quorate
      quorate_file: cluster.yaml

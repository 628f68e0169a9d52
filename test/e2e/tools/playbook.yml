# The playbook of ansible.long.ts. The variable `endpoint` is the API socket of the lab's manager.
- hosts: localhost
  gather_facts: false
  module_defaults:
    group/community.docker.docker: { docker_host: "{{ endpoint }}" }
  tasks:
    - tags: host-network
      community.docker.docker_swarm_service:
        name: agent
        image: "{{ image }}"
        command: sleep 9999
        networks: [host]

    - tags: container
      community.docker.docker_network: { name: shared, driver: overlay, attachable: true }

    - tags: container
      community.docker.docker_container:
        name: standalone
        image: "{{ image }}"
        command: sleep 9999
        networks: [{ name: shared }]
        dns_servers: [127.0.0.9]
        dns_opts: ["attempts:1"]
        labels: { team: shop }
        comparisons: { labels: strict, dns_opts: strict }

    - tags: token
      community.docker.docker_swarm: { rotate_worker_token: true }

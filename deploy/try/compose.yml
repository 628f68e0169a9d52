# Runs a five-node Skein cluster with an example application in one container. Needs only Docker:
#
#   docker compose -f deploy/try/compose.yml up
name: skein-try

services:
  lab:
    build:
      context: ../..
      dockerfile: deploy/try/Dockerfile
    # Each node is a set of namespaces with its own Docker Engine.
    privileged: true
    # Keeps the nodes' cgroups below the container's cgroup.
    cgroup: private
    init: true
    environment:
      SKEIN_EXAMPLE_PORT: ${SKEIN_EXAMPLE_PORT:-8080}
      SKEIN_DASHBOARD_PORT: ${SKEIN_DASHBOARD_PORT:-8081}
    # Each port is the same on both sides, because the dashboard checks the port in the Host header.
    ports:
      - "127.0.0.1:${SKEIN_EXAMPLE_PORT:-8080}:${SKEIN_EXAMPLE_PORT:-8080}"
      - "127.0.0.1:${SKEIN_DASHBOARD_PORT:-8081}:${SKEIN_DASHBOARD_PORT:-8081}"
    # Sockets and network namespaces must not outlive a restart.
    tmpfs: /run
    # The nodes' engines cannot store their overlay file systems on the container's overlay file system.
    volumes:
      - disks:/var/lib/skein-lab

volumes:
  disks:

# A web page that counts its visits in Redis. The stack has three replicas behind a published port, a stateful task
# pinned to the node with its data, and an agent on every node. Works with both `skein stack deploy` and `docker stack
# deploy`.
version: "3.8"

services:
  web:
    image: skein/counter:latest
    ports:
      - "8080:80"
    networks:
      - counter
    environment:
      TASK_NAME: "{{.Task.Name}}"
      NODE_NAME: "{{.Node.Hostname}}"
    healthcheck:
      test: ["CMD", "wget", "-q", "-O", "/dev/null", "http://127.0.0.1/healthz"]
      interval: 3s
      retries: 3
    stop_grace_period: 5s
    deploy:
      replicas: 3
      update_config:
        parallelism: 1
        delay: 1s
      restart_policy:
        condition: any
        delay: 1s

  redis:
    image: redis:7
    networks:
      - counter
    volumes:
      - data:/data
    stop_grace_period: 5s
    deploy:
      replicas: 1
      # The volume is on this node's disk, so the task must always run here.
      placement:
        constraints:
          - node.hostname == w2

  # An example of a global service, such as a log shipper or a metrics exporter, with one task on every node.
  agent:
    image: busybox:latest
    command: ["sh", "-c", "echo agent is up; trap 'exit 0' TERM; while :; do sleep 3600 & wait $$!; done"]
    networks:
      - counter
    deploy:
      mode: global

networks:
  counter:
    driver: overlay

volumes:
  data:

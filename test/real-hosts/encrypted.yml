# A server on one node and a client on the other, connected by an encrypted and an unencrypted overlay network.
version: "3.8"

services:
  server:
    image: busybox:latest
    init: true
    command: ["sh", "-c", "mkdir -p /www; echo SECRET >/www/secret; echo PUBLIC >/www/public; exec httpd -f -h /www"]
    networks:
      encrypted: { aliases: [encrypted-server] }
      plain: { aliases: [plain-server] }
    deploy:
      placement:
        constraints: [node.hostname == w2]

  client:
    image: busybox:latest
    init: true
    command: ["sleep", "1000000"]
    networks: [encrypted, plain]
    deploy:
      placement:
        constraints: [node.hostname == m1]

networks:
  plain:
    driver: overlay
  encrypted:
    driver: overlay
    driver_opts:
      encrypted: ""

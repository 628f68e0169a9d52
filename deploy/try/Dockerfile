FROM node:24-bookworm-slim

RUN apt-get update \
  && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
    busybox-static ca-certificates curl docker.io haproxy iproute2 iptables nftables procps redis-server rsync \
  && rm -rf /var/lib/apt/lists/*

WORKDIR /skein
COPY package.json package-lock.json ./
COPY raft/package.json raft/
COPY deploy/sources/package.json deploy/sources/
RUN npm ci --ignore-scripts --no-audit --no-fund --loglevel=error && npm cache clean --force

COPY . .
# A Windows checkout can have CRLF line endings, and has no executable bits. `touch` and the first run of `lab` make
# deploy/run record that the packages are current. It cannot tell later, because image layers round modification times.
RUN grep -rIlZ --exclude-dir=node_modules "$(printf '\r')$" . | xargs -0r sed -i 's/\r$//' \
  && chmod +x bin/* \
  && touch node_modules/.package-lock.json \
  && ln -s /skein/bin/skein /usr/local/bin/skein \
  && printf '#!/bin/sh\nexec sh /skein/deploy/run lab "$@"\n' >/usr/local/bin/lab \
  && chmod +x /usr/local/bin/lab \
  && lab --help >/dev/null \
  && node deploy/try/prepare.ts

# The name differs from that of `npm start`, because the host can see the container's processes.
ENV SKEIN_LAB=container DOCKER_HOST=unix:///run/skein-lab/container/m1/skein.sock
CMD ["sh", "deploy/try/entrypoint.sh"]

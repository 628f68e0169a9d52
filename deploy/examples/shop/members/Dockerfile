FROM debian:13-slim
RUN apt-get update && apt-get install --yes --no-install-recommends patroni python3-etcd postgresql-17 etcd-server etcd-client
# A new volume inherits the owner of /data.
RUN mkdir /data && chown postgres:postgres /data
COPY patroni.yml /etc/patroni.yml
COPY start-etcd start-patroni repair-replica take-over-lease /usr/local/bin/
RUN chmod 644 /etc/patroni.yml && chmod 755 /usr/local/bin/*
ENV PATH=/usr/lib/postgresql/17/bin:/usr/local/bin:/usr/bin:/bin PGHOST=/tmp
USER postgres

import { publishOnLabel } from "../labels/load-balancing.ts";
import { getRepository } from "../service/registry-auth.ts";
import type { PortConfig, ServiceSpec } from "../service/spec.ts";

/*
 * Published ports bypass the INPUT rules of a host's firewall, and development files publish a database's port for
 * convenience. Such a port therefore needs an explicit address.
 */

const databasesByPort: ReadonlyMap<number, string> = new Map([
  [1433, "SQL Server"],
  [1521, "Oracle Database"],
  [2181, "ZooKeeper"],
  [2379, "etcd"],
  [3306, "MySQL"],
  [3307, "MySQL"],
  [4222, "NATS"],
  [5432, "PostgreSQL"],
  [5433, "PostgreSQL"],
  [5672, "RabbitMQ"],
  [5984, "CouchDB"],
  [6333, "Qdrant"],
  [6334, "Qdrant"],
  [6379, "Redis"],
  [6380, "Redis"],
  [6432, "PgBouncer"],
  [7474, "Neo4j"],
  [7687, "Neo4j"],
  [7700, "Meilisearch"],
  [8086, "InfluxDB"],
  [8108, "Typesense"],
  [8529, "ArangoDB"],
  [8983, "Solr"],
  [9042, "Cassandra"],
  [9092, "Kafka"],
  [9200, "Elasticsearch"],
  [9300, "Elasticsearch"],
  [11_211, "Memcached"],
  [15_672, "RabbitMQ"],
  [26_257, "CockroachDB"],
  [26_379, "Redis Sentinel"],
  [27_017, "MongoDB"],
  [27_018, "MongoDB"],
  [28_015, "RethinkDB"],
  [33_060, "MySQL"],
]);

/** Every port of these images counts, because a server can listen on any port, and other applications use 8123 or 9000 too. */
const databaseImages: ReadonlySet<string> = new Set(
  `arangodb cassandra clickhouse clickhouse-server cockroach couchdb cp-kafka dragonfly elasticsearch etcd influxdb kafka
  keydb mariadb meilisearch memcached mongo mongodb mongodb-community-server mysql mysql-server nats neo4j opensearch
  percona percona-server pgbouncer pgvector postgis postgres postgresql qdrant rabbitmq redis redis-stack
  redis-stack-server redpanda rethinkdb scylla solr surrealdb timescaledb timescaledb-ha typesense valkey
  zookeeper`.split(/\s+/),
);

/** Media and game servers publish ranges of UDP ports. Of the databases, only Memcached serves clients over UDP. */
const memcachedPort = 11_211;

type ContainerPort = Pick<PortConfig, "TargetPort" | "Protocol">;

function findDatabase({ TargetPort = 0, Protocol = "tcp" }: ContainerPort, image: string): string | undefined {
  const byPort = Protocol === "tcp" || TargetPort === memcachedPort ? databasesByPort.get(TargetPort) : undefined;
  const name = getRepository(image).split("/").at(-1) ?? "";
  return byPort ?? (databaseImages.has(name) ? name : undefined);
}

export function isDatabasePort(port: ContainerPort, image: string): boolean {
  return findDatabase(port, image) !== undefined;
}

export function listDatabasePorts({ EndpointSpec, TaskTemplate }: ServiceSpec): readonly PortConfig[] {
  const { Image } = TaskTemplate.ContainerSpec;
  return (EndpointSpec?.Ports ?? []).filter((port) => isDatabasePort(port, Image));
}

/** Returns the database ports that are published on all addresses, although the spec does not ask for that. */
export function listOpenDatabasePorts(spec: ServiceSpec): readonly PortConfig[] {
  return spec.Labels[publishOnLabel] === undefined ? listDatabasePorts(spec) : [];
}

export function describeDatabasePort(port: PortConfig, { TaskTemplate }: ServiceSpec): string {
  return `port ${port.TargetPort ?? 0} (${findDatabase(port, TaskTemplate.ContainerSpec.Image)})`;
}

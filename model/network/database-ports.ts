import { publishOnLabel } from "../labels/load-balancing.ts";
import type { PortConfig, ServiceSpec } from "../service/spec.ts";

/*
 * Published ports bypass the INPUT rules of a host's firewall, and development files publish a database's port for
 * convenience. Such a port therefore needs an explicit address.
 */

const databasesByPort: ReadonlyMap<number, string> = new Map([
  [1433, "SQL Server"],
  [1521, "Oracle Database"],
  [2379, "etcd"],
  [3306, "MySQL"],
  [5432, "PostgreSQL"],
  [5984, "CouchDB"],
  [6379, "Redis"],
  [6432, "PgBouncer"],
  [7687, "Neo4j"],
  [9042, "Cassandra"],
  [9200, "Elasticsearch"],
  [9300, "Elasticsearch"],
  [11_211, "Memcached"],
  [26_257, "CockroachDB"],
  [26_379, "Redis Sentinel"],
  [27_017, "MongoDB"],
  [28_015, "RethinkDB"],
  [33_060, "MySQL"],
]);

export function isDatabasePort(containerPort: number): boolean {
  return databasesByPort.has(containerPort);
}

/** Returns the database ports that are published on all addresses, although the spec does not ask for that. */
export function listOpenDatabasePorts({ Labels, EndpointSpec }: ServiceSpec): readonly PortConfig[] {
  if (Labels[publishOnLabel] !== undefined) return [];
  return (EndpointSpec?.Ports ?? []).filter(({ TargetPort = 0 }) => isDatabasePort(TargetPort));
}

export function describeDatabasePort({ TargetPort = 0 }: PortConfig): string {
  return `port ${TargetPort} (${databasesByPort.get(TargetPort)})`;
}

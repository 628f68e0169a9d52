import { isMember } from "../service/members.ts";
import { isDataMount } from "../service/mount-kind.ts";
import type { ServiceSpec } from "../service/spec.ts";
import { getImageName, isDatabaseDirectory } from "./database.ts";

/** Servers that keep their own file format in a directory that `isDatabaseDirectory` does not recognize. */
const otherDatabases =
  /^(cassandra|clickhouse(-server)?|cockroach|couchdb|elasticsearch|etcd|influxdb|kafka|meilisearch|minio|neo4j|opensearch|qdrant|rabbitmq|scylla|timescaledb(-ha)?|typesense)$/;

/** Whether the image may convert the files of the service, so that an older image cannot read them. */
export function runsDatabase(spec: ServiceSpec): boolean {
  const { TaskTemplate } = spec;
  return (
    isMember(TaskTemplate) ||
    otherDatabases.test(getImageName(spec)) ||
    (TaskTemplate.ContainerSpec.Mounts ?? []).some((mount) => isDataMount(mount) && isDatabaseDirectory(spec, mount))
  );
}

import { getImageName, isDatabaseDirectory } from "../volume/database.ts";
import { isMember } from "./members.ts";
import { isDataMount } from "./mount-kind.ts";
import type { ServiceSpec } from "./spec.ts";

/** These servers convert their files in an upgrade. Their images declare a volume, so they have data without a mount too. */
const serverImages =
  /^(postgres(ql)?|postgis|pgvector|timescaledb(-ha)?|mysql(-server)?|mariadb|percona(-server)?|mongo(db)?|redis(-stack(-server)?)?|valkey|(elastic|open|meili)search|clickhouse(-server)?|etcd|rabbitmq|kafka|influxdb|couchdb|neo4j|cockroach|cassandra|minio)$/;
const genericNames = /(^|[_-])(db|database|postgres(ql)?|mysql|mariadb|mongo(db)?)$/;

/** Whether an older image of the service may be unable to read its data. Plain files, such as uploads, do not count. */
export function isDatabaseService(spec: ServiceSpec): boolean {
  const mounts = (spec.TaskTemplate.ContainerSpec.Mounts ?? []).filter(isDataMount);
  if (mounts.some((mount) => isDatabaseDirectory(spec, mount))) return true;
  const hasServerImage = serverImages.test(getImageName(spec));
  // A client, such as a job that runs `psql`, has the same image with another command.
  if (mounts.length === 0) return hasServerImage && runsDefaultProgram(spec);
  return (
    hasServerImage ||
    [spec.Name, getImageName(spec)].some((name) => genericNames.test(name)) ||
    isMember(spec.TaskTemplate)
  );
}

function runsDefaultProgram({ TaskTemplate: { ContainerSpec } }: ServiceSpec): boolean {
  const [program = "-"] = [...(ContainerSpec.Command ?? []), ...(ContainerSpec.Args ?? [])];
  return /^(-|(postgres|mysqld|mariadbd|mongod|(redis|valkey)-server)$)/.test(program);
}

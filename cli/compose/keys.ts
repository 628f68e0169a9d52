import { fail, type Place, warn } from "./place.ts";
import type { Shape } from "./shape.ts";

/*
 * What happens to service keys that a stack cannot honour. Docker's own command drops some of them without a word. Here
 * each one causes a warning with its place, or an error that says what to write instead. docs/reference/compose.md has all keys.
 */

const noPlace = "a stack's tasks can run on any node";
const ignored: Readonly<Record<string, string>> = {
  annotations: "not supported by services; use labels",
  attach: "skein service logs shows what tasks print",
  build: "stacks run images that exist: build and push it first, and name it under image",
  cgroup_parent: "not supported by services",
  cgroupns_mode: "not supported by services",
  container_name: `${noPlace}, so containers are named after service, slot and task`,
  develop: "only docker compose watches files",
  domainname: "not supported by services; write it behind a dot in hostname",
  expose: "services on one network reach each other on every port",
  external_links: "use networks",
  mac_address: "not supported by services",
  pull_refresh_after: "nodes ask for a tag once for each version of the service",
  userns_mode: "not supported by services",
};

/** Keys that are an error, because users would miss what they ask for. */
const refused: Readonly<Record<string, string>> = {
  blkio_config: "leave it out; nodes share their disks between all containers alike",
  cpu_count: "use deploy.resources.limits.cpus",
  cpu_percent: "use deploy.resources.limits.cpus",
  cpu_period: "use deploy.resources.limits.cpus",
  cpu_quota: "use deploy.resources.limits.cpus",
  cpu_rt_period: "use deploy.resources.reservations.cpus",
  cpu_rt_runtime: "use deploy.resources.reservations.cpus",
  cpu_shares: "use deploy.resources.reservations.cpus",
  cpuset: "use deploy.resources",
  credential_spec: "that needs Windows nodes; leave it out",
  device_cgroup_rules: "name the devices under devices",
  models: "run the model as a service of its own",
  post_start: "let the image's own start script do it",
  pre_start: "let the image's own start script do it",
  pre_stop: "let the program do it when it gets its stop_signal",
  provider: "run what it provides as a service of its own, or outside the stack",
  runtime: "nodes run all containers with their engine's default; for graphics cards use gpus",
  storage_opt: "set it for the nodes' engines",
  volume_driver: "define the volume under volumes and give it a driver there",
  volumes_from: "define the volume under volumes and mount it in both services",
};

/** Keys that may only have the value that all services have anyway. */
const fixed: Readonly<Record<string, readonly [usual: unknown, instead: string]>> = {
  cgroup: ["private", "leave it out; containers have control groups of their own"],
  isolation: ["default", "that needs Windows nodes; leave it out"],
  oom_kill_disable: [false, "use deploy.resources.reservations.memory and oom_score_adj"],
  use_api_socket: [false, "mount /var/run/docker.sock as a volume"],
  uts: ["", "set hostname instead"],
};

/** Service keys that are accepted and have no effect. */
export const ignoredKeys: readonly string[] = [...Object.keys(ignored), ...Object.keys(fixed)];

/** Warns if the key has no effect. */
export function warnIgnored(key: string, place: Place): void {
  const why = ignored[key];
  if (why !== undefined) warn(place, `ignored: ${why}`);
}

/** Checks the value of a key that is accepted and has no effect. */
export function uselessValue(key: string): Shape<unknown> {
  const [usual, instead] = fixed[key] ?? [];
  if (instead === undefined) return () => undefined;
  return (value, place) => {
    if (value !== usual && String(value) !== String(usual))
      fail(place, `"${value}" is not supported by services: ${instead}`);
  };
}

/** Why a service key is an error, if it is a known one. */
export function explainServiceKey(key: string): string | undefined {
  const instead = Object.hasOwn(refused, key) ? refused[key] : undefined;
  return instead === undefined ? undefined : `not supported by services: ${instead}`;
}

/** Why a top-level key is an error, if it is a known one. */
export function explainTopKey(key: string): string | undefined {
  return key === "models" ? "not supported by services: run the model as a service of its own" : undefined;
}

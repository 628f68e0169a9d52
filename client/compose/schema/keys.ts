import { fail, noteHarmless, type SourceLocation } from "../source-location.ts";
import type { Parser } from "./parsers.ts";

/*
 * Service keys that stacks do not support. The docker CLI silently drops some of these keys. Skein instead prints a
 * note, or an error that suggests an alternative. docs/reference/compose.md lists all keys.
 */

/** Keys that an application does not depend on. For example, services reach each other's ports without `expose`. */
const harmlessKeys: readonly string[] = [
  "annotations",
  "attach",
  "cgroup_parent",
  "cgroupns_mode",
  "develop",
  "domainname",
  "expose",
  "external_links",
  "mac_address",
  "pull_refresh_after",
];

/** Keys that cause an error, because ignoring them would drop behaviour that the user relies on. */
const unsupportedKeyHints: Readonly<Record<string, string>> = {
  blkio_config: "remove this key; all containers on a node share disk I/O equally",
  cpu_count: "use deploy.resources.limits.cpus",
  cpu_percent: "use deploy.resources.limits.cpus",
  cpu_period: "use deploy.resources.limits.cpus",
  cpu_quota: "use deploy.resources.limits.cpus",
  cpu_rt_period: "use deploy.resources.reservations.cpus",
  cpu_rt_runtime: "use deploy.resources.reservations.cpus",
  cpu_shares: "use deploy.resources.reservations.cpus",
  cpuset: "use deploy.resources",
  credential_spec: "this requires Windows nodes; remove this key",
  device_cgroup_rules: "use 'devices' instead",
  models: "run the model as a separate service",
  post_start: "do this in the image's entrypoint script",
  pre_start: "do this in the image's entrypoint script",
  pre_stop: "handle stop_signal in the application instead",
  provider: "run the dependency as a separate service, or outside the stack",
  runtime: "all containers use the engine's default runtime; to request GPUs, use 'gpus'",
  storage_opt: "set this option in the Docker Engine configuration on each node",
  volume_driver: "set the driver in the top-level volumes section",
  volumes_from: "declare the volume in the top-level volumes section and mount it in both services",
};

/** Keys that are accepted only with their default value. */
const keysAcceptingOnlyDefaults: Readonly<Record<string, readonly [usual: unknown, instead: string]>> = {
  cgroup: ["private", "remove this key; containers always have a private cgroup namespace"],
  isolation: ["default", "this requires Windows nodes; remove this key"],
  oom_kill_disable: [false, "use deploy.resources.reservations.memory and oom_score_adj"],
  use_api_socket: [false, "mount /var/run/docker.sock as a volume"],
  userns_mode: ["host", "remove this key; set userns-remap in the Docker Engine configuration on each node"],
  uts: ["", "set hostname instead"],
};

/** Service keys that are accepted but have no effect. */
export const ignoredKeys: readonly string[] = [...harmlessKeys, ...Object.keys(keysAcceptingOnlyDefaults)];

export function noteIgnoredKey(key: string, location: SourceLocation): void {
  if (harmlessKeys.includes(key)) noteHarmless(location, key);
}

/** Validates the value of a key that is accepted but has no effect. */
export function createIgnoredKeyParser(key: string): Parser<unknown> {
  const [defaultValue, hint] = keysAcceptingOnlyDefaults[key] ?? [];
  if (hint === undefined) return () => undefined;
  return (value, location) => {
    if (value !== "" && value !== defaultValue && String(value) !== String(defaultValue))
      fail(location, `"${value}" is not supported by services: ${hint}`);
  };
}

/** Whether the error is about a missing feature. The rest of the file is then still meaningful. */
export function isUnsupportedKeyError(error: string): boolean {
  return error.includes("not supported by services: ");
}

/** Returns the error message for a known unsupported service key. */
export function explainServiceKey(key: string): string | undefined {
  const hint = Object.hasOwn(unsupportedKeyHints, key) ? unsupportedKeyHints[key] : undefined;
  return hint === undefined ? undefined : `not supported by services: ${hint}`;
}

/** Returns the error message for a known unsupported top-level key. */
export function explainTopLevelKey(key: string): string | undefined {
  return key === "models" ? "not supported by services: run the model as a separate service" : undefined;
}

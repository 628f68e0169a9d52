import type { Cluster } from "../../../model/cluster/cluster.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import { withoutEncryptionSecret } from "../../../model/network/encryption.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { Revision } from "../../../model/service/revision.ts";
import type { Config, Secret } from "../../../model/service/secret.ts";
import type { Service } from "../../../model/service/service.ts";
import type { Mount, ServiceSpec, TaskSpec } from "../../../model/service/spec.ts";
import { mask } from "../../../model/task/redact-output.ts";
import type { Task } from "../../../model/task/task.ts";

/*
 * Functions that redact sensitive values from stored objects. Stored objects are immutable, so the results are
 * memoized.
 */

/** Removes the keys and join tokens from the cluster object, because these secrets give root access to every node. */
export const withoutUnlockKeys = memoize(
  ({ unlockKeys: _, markKey: __, parentTokens: ___, ...cluster }: Cluster): Cluster => {
    const { certificate } = cluster.rootCa;
    const { LogDriver } = cluster.spec.TaskDefaults;
    const TaskDefaults = LogDriver === undefined ? {} : { LogDriver: redactDriver(LogDriver) };
    return {
      ...withoutEncryptionSecret(cluster),
      spec: { ...cluster.spec, TaskDefaults },
      rootCa: { certificate, key: "" },
      joinTokens: { worker: "", manager: "" },
    };
  },
);

/** Redacts a service's commands, and the values of its environment variables and driver options. Their names are kept. */
export const redactService = memoize((service: Service): Service => {
  const { registryAuth: _, previousRegistryAuth: __, previousSpec, revisions, ...rest } = service;
  return {
    ...rest,
    spec: redactSpec(getRequestedService(service).spec),
    ...(previousSpec !== undefined && { previousSpec: redactSpec(previousSpec) }),
    ...(revisions !== undefined && { revisions: revisions.map(redactRevision) }),
  };
});

export const redactTask = memoize(
  (task: Task): Task => ({ ...task, spec: redactTaskSpec(task.spec), serviceLabels: redactLabels(task.serviceLabels) }),
);

export const withoutLogOptions = memoize((task: Task): Task => {
  const { LogDriver } = task.spec;
  return LogDriver === undefined ? task : { ...task, spec: { ...task.spec, LogDriver: redactDriver(LogDriver) } };
});

/** Removes the content of a secret or config. */
export function withoutContent<Row extends Secret | Config>(row: Row): Row {
  const { Data: _, Driver, ...spec } = row.spec;
  return { ...row, spec: { ...spec, ...(Driver !== undefined && { Driver: redactDriver(Driver) }) } };
}

export const redactSpec = memoize(
  (spec: ServiceSpec): ServiceSpec => ({
    ...spec,
    Labels: redactLabels(spec.Labels),
    TaskTemplate: redactTaskSpec(spec.TaskTemplate),
  }),
);

/** Masks the commands of checks, releases and backups, and the headers that a route adds. The labels stay valid. */
const redactLabels = memoize((labels: Labels): Labels => {
  const redact = (label: string, value: string): string => {
    if (/^skein\..*[.-](?:command|entrypoint)$/.test(label) && value !== "") return mask;
    return /^skein\.http\..*request-headers$/.test(label) ? value.replace(/:.*\S.*/g, `: ${mask}`) : value;
  };
  return Object.fromEntries(Object.entries(labels).map(([label, value]) => [label, redact(label, value)]));
});

/** A command line often has a password as an argument. */
export function redactCommand(command: readonly unknown[]): readonly string[] {
  return command.length === 0 ? [] : [mask];
}

/** Keeps the first item, which is the kind of check, such as `CMD-SHELL` or `NONE`. */
export function redactHealthTest<Item>(test: readonly Item[]): readonly (Item | string)[] {
  return [...test.slice(0, 1), ...redactCommand(test.slice(1))];
}

const redactTaskSpec = memoize((spec: TaskSpec): TaskSpec => {
  const { ContainerSpec, LogDriver } = spec;
  const { Command, Args, Healthcheck, Env, Mounts } = ContainerSpec;
  return {
    ...spec,
    ContainerSpec: {
      ...ContainerSpec,
      ...(Command !== undefined && { Command: redactCommand(Command) }),
      ...(Args !== undefined && { Args: redactCommand(Args) }),
      ...(Healthcheck?.Test !== undefined && {
        Healthcheck: { ...Healthcheck, Test: redactHealthTest(Healthcheck.Test) },
      }),
      ...(Env !== undefined && { Env: Env.map(redactEnvValue) }),
      ...(Mounts !== undefined && { Mounts: Mounts.map(redactMount) }),
    },
    ...(LogDriver !== undefined && { LogDriver: redactDriver(LogDriver) }),
  };
});

function redactMount(mount: Mount): Mount {
  const { VolumeOptions } = mount;
  const driver = VolumeOptions?.DriverConfig;
  return driver === undefined
    ? mount
    : { ...mount, VolumeOptions: { ...VolumeOptions, DriverConfig: redactDriver(driver) } };
}

/** Driver options can contain passwords for network file systems and tokens for log servers. */
function redactDriver<Driver extends { readonly Options?: Labels }>(driver: Driver): Driver {
  if (driver.Options === undefined) return driver;
  return { ...driver, Options: Object.fromEntries(Object.keys(driver.Options).map((name) => [name, ""])) };
}

function redactRevision(revision: Revision): Revision {
  return { ...revision, spec: redactSpec(revision.spec) };
}

/** Turns "TOKEN=abc" into "TOKEN=". */
function redactEnvValue(variable: string): string {
  return variable.replace(/=.*$/s, "=");
}

function memoize<Row extends object>(convert: (row: Row) => Row): (row: Row) => Row {
  const cache = new WeakMap<Row, Row>();
  return (row) => {
    const known = cache.get(row) ?? convert(row);
    cache.set(row, known);
    return known;
  };
}

import type {
  ConfigReference,
  ContainerSpec,
  FileTarget,
  Healthcheck,
  Mount,
  Privileges,
  SecretReference,
} from "../service/spec.ts";
import { limits } from "../shared/limit.ts";
import {
  boundedString,
  choice,
  count,
  type Field,
  flag,
  integer,
  keepZero,
  labels,
  list,
  marker,
  objectSchema,
  text,
} from "./schema.ts";

type SpecField<Key extends keyof ContainerSpec> = NonNullable<ContainerSpec[Key]>;

const privileges: Field<Privileges> = objectSchema<Privileges>(
  {
    CredentialSpec: objectSchema<NonNullable<Privileges["CredentialSpec"]>>(
      { Config: text, File: text, Registry: text },
      { defaults: {} },
    ),
    SELinuxContext: objectSchema<NonNullable<Privileges["SELinuxContext"]>>(
      { Disable: flag, User: text, Role: text, Type: text, Level: text },
      { defaults: {} },
    ),
    Seccomp: objectSchema<NonNullable<Privileges["Seccomp"]>>(
      { Mode: choice("default", "unconfined", "custom"), Profile: text },
      { defaults: {} },
    ),
    AppArmor: objectSchema<NonNullable<Privileges["AppArmor"]>>(
      { Mode: choice("default", "disabled") },
      { defaults: {} },
    ),
    NoNewPrivileges: flag,
  },
  { defaults: {} },
);

const bindOptions = objectSchema<NonNullable<Mount["BindOptions"]>>(
  {
    Propagation: choice("private", "rprivate", "shared", "rshared", "slave", "rslave"),
    NonRecursive: flag,
    CreateMountpoint: flag,
    ReadOnlyNonRecursive: flag,
    ReadOnlyForceRecursive: flag,
  },
  { defaults: {} },
);

const volumeOptions = objectSchema<NonNullable<Mount["VolumeOptions"]>>(
  {
    NoCopy: flag,
    Labels: labels,
    Subpath: text,
    DriverConfig: objectSchema<NonNullable<NonNullable<Mount["VolumeOptions"]>["DriverConfig"]>>(
      { Name: text, Options: labels },
      { defaults: {} },
    ),
  },
  { defaults: {} },
);

const mount: Field<Mount> = objectSchema<Mount>(
  {
    Type: choice("bind", "volume", "tmpfs", "npipe", "cluster", "image"),
    Source: text,
    Target: text,
    ReadOnly: flag,
    Consistency: choice("default", "consistent", "cached", "delegated"),
    BindOptions: bindOptions,
    VolumeOptions: volumeOptions,
    TmpfsOptions: objectSchema<NonNullable<Mount["TmpfsOptions"]>>(
      { SizeBytes: count, Mode: count, Options: list(list(text)) },
      { defaults: {} },
    ),
    ClusterOptions: marker,
  },
  {
    defaults: { Type: "bind", Target: "" },
    unsupported: { ImageOptions: "image mounts are not supported by this version" },
  },
);

const healthcheck: Field<Healthcheck> = objectSchema<Healthcheck>(
  {
    Test: list(text),
    Interval: integer,
    Timeout: integer,
    StartPeriod: integer,
    StartInterval: integer,
    Retries: integer,
  },
  { defaults: {} },
);

const fileTarget: Field<FileTarget> = objectSchema<FileTarget>(
  { Name: text, UID: text, GID: text, Mode: count },
  { defaults: { Name: "", UID: "", GID: "", Mode: 0 } },
);

const secretReference: Field<SecretReference> = objectSchema<SecretReference>(
  { File: fileTarget, SecretID: text, SecretName: text },
  { defaults: { File: { Name: "", UID: "", GID: "", Mode: 0 }, SecretID: "", SecretName: "" } },
);

const configReference: Field<ConfigReference> = objectSchema<ConfigReference>(
  { File: fileTarget, Runtime: marker, ConfigID: text, ConfigName: text },
  { defaults: { ConfigID: "", ConfigName: "" } },
);

/** The parser for TaskTemplate.ContainerSpec, in the format that Docker clients send. */
export const containerSpec: Field<ContainerSpec> = objectSchema<ContainerSpec>(
  {
    Image: boundedString(limits.imageLengthMax),
    Labels: labels,
    Command: list(text),
    Args: list(text),
    Hostname: text,
    Env: list(text),
    Dir: text,
    User: text,
    Groups: list(text),
    Privileges: privileges,
    Init: keepZero(flag),
    StopSignal: text,
    TTY: flag,
    OpenStdin: flag,
    ReadOnly: flag,
    Mounts: list(mount),
    StopGracePeriod: keepZero(count),
    Healthcheck: healthcheck,
    Hosts: list(text),
    DNSConfig: objectSchema<SpecField<"DNSConfig">>(
      { Nameservers: list(text), Search: list(text), Options: list(text) },
      { defaults: {} },
    ),
    Secrets: list(secretReference),
    Configs: list(configReference),
    Isolation: choice("default", "process", "hyperv"),
    Sysctls: labels,
    CapabilityAdd: list(text),
    CapabilityDrop: list(text),
    Ulimits: list(
      objectSchema<SpecField<"Ulimits">[number]>(
        { Name: text, Hard: integer, Soft: integer },
        { defaults: { Name: "", Hard: 0, Soft: 0 } },
      ),
    ),
    OomScoreAdj: integer,
  },
  { defaults: { Image: "" } },
);

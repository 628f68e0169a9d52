import type { ContainerSpec, Mount, TaskSpec } from "../../../model/service/spec.ts";

/*
 * Each test case maps a container spec field to the corresponding fields of the create request. Two tests use these
 * cases: one checks the request, and the other inspects the container on a real engine.
 */

export interface FieldCase {
  readonly what: string;
  readonly container?: Partial<ContainerSpec>;
  readonly task?: Partial<TaskSpec>;
  /** The expected part of the ContainerCreate body. */
  readonly body: Body;
  /** The expected `inspect` output, if the engine adds to or rewrites `body`. */
  readonly shown?: Body;
}

/** Fields of the container's Config and HostConfig, with Docker's names. */
interface Body {
  readonly [name: string]: unknown;
  readonly HostConfig?: Readonly<Record<string, unknown>>;
}

const mebibyte = 1024 * 1024;
const second = 1_000_000_000;
const seccompProfile = '{"defaultAction":"SCMP_ACT_ALLOW"}';

const process: readonly FieldCase[] = [
  { what: "image", body: { Image: "busybox:latest" } },
  {
    what: "command, which replaces the entrypoint",
    container: { Command: ["/bin/sh", "-c", "sleep 60"] },
    body: { Entrypoint: ["/bin/sh", "-c", "sleep 60"] },
  },
  { what: "arguments", container: { Command: [], Args: ["sleep", "60"] }, body: { Cmd: ["sleep", "60"] } },
  { what: "hostname", container: { Hostname: "h" }, body: { Hostname: "h" } },
  {
    what: "environment",
    container: { Env: ["A=1"] },
    body: { Env: ["A=1"] },
    shown: { Env: ["A=1", expectPath()] },
  },
  { what: "directory", container: { Dir: "/srv" }, body: { WorkingDir: "/srv" } },
  { what: "user", container: { User: "1000:1000" }, body: { User: "1000:1000" } },
  { what: "terminal", container: { TTY: true }, body: { Tty: true } },
  { what: "open standard input", container: { OpenStdin: true }, body: { OpenStdin: true } },
  { what: "stop signal", container: { StopSignal: "SIGINT" }, body: { StopSignal: "SIGINT" } },
  { what: "stop grace period, rounded up", container: { StopGracePeriod: 1.5 * second }, body: { StopTimeout: 2 } },
  {
    what: "health check",
    container: {
      Healthcheck: {
        Test: ["CMD", "true"],
        Interval: second,
        Timeout: 2 * second,
        StartPeriod: 3 * second,
        Retries: 4,
      },
    },
    body: {
      Healthcheck: {
        Test: ["CMD", "true"],
        Interval: second,
        Timeout: 2 * second,
        StartPeriod: 3 * second,
        Retries: 4,
      },
    },
  },
  {
    what: "no health check",
    container: { Healthcheck: { Test: ["NONE"] } },
    body: { Healthcheck: { Test: ["NONE"] } },
  },
];

const host: readonly FieldCase[] = [
  hostConfigCase("init", { Init: true }, { Init: true }),
  hostConfigCase("no init", { Init: false }, { Init: false }),
  hostConfigCase("groups", { Groups: ["7", "8"] }, { GroupAdd: ["7", "8"] }),
  hostConfigCase("read-only", { ReadOnly: true }, { ReadonlyRootfs: true }),
  hostConfigCase(
    "ulimits",
    { Ulimits: [{ Name: "nofile", Hard: 200, Soft: 100 }] },
    { Ulimits: [{ Name: "nofile", Hard: 200, Soft: 100 }] },
  ),
  hostConfigCase("sysctls", { Sysctls: { "net.core.somaxconn": "99" } }, { Sysctls: { "net.core.somaxconn": "99" } }),
  hostConfigCase(
    "capabilities",
    { CapabilityAdd: ["CAP_NET_ADMIN"], CapabilityDrop: ["CAP_CHOWN"] },
    { CapAdd: ["CAP_NET_ADMIN"], CapDrop: ["CAP_CHOWN"] },
  ),
  hostConfigCase("oom score", { OomScoreAdj: 50 }, { OomScoreAdj: 50 }),
  hostConfigCase("hosts", { Hosts: ["10.1.1.1 db db.local"] }, { ExtraHosts: ["db:10.1.1.1", "db.local:10.1.1.1"] }),
  hostConfigCase(
    "names",
    { DNSConfig: { Nameservers: ["9.9.9.9"], Search: ["lan"], Options: ["ndots:1"] } },
    { Dns: ["9.9.9.9"], DnsSearch: ["lan"], DnsOptions: ["ndots:1"] },
  ),
  hostConfigCase("isolation", { Isolation: "default" }, { Isolation: "default" }),
  hostConfigCase(
    "devices",
    { Labels: { "skein.devices": "/dev/null:/dev/nothing:rw,/dev/zero" } },
    {
      Devices: [
        { PathOnHost: "/dev/null", PathInContainer: "/dev/nothing", CgroupPermissions: "rw" },
        { PathOnHost: "/dev/zero", PathInContainer: "/dev/zero", CgroupPermissions: "rwm" },
      ],
    },
  ),
  hostConfigCase("host PID namespace", { Labels: { "skein.pid": "host" } }, { PidMode: "host" }),
  hostConfigCase("host IPC namespace", { Labels: { "skein.ipc": "host" } }, { IpcMode: "host" }),
  hostConfigCase("shared memory size", { Labels: { "skein.shm-size": "16m" } }, { ShmSize: 16 * mebibyte }),
  hostConfigCase("no network", {}, { NetworkMode: "none" }),
  hostConfigCase("engine restart policy disabled", {}, { RestartPolicy: { Name: "no" } }),
];

const privileges: readonly FieldCase[] = [
  securityCase("no new privileges", { NoNewPrivileges: true }, ["no-new-privileges=true"]),
  securityCase("no seccomp", { Seccomp: { Mode: "unconfined" } }, ["seccomp=unconfined"]),
  securityCase("custom seccomp profile", { Seccomp: { Mode: "custom", Profile: btoa(seccompProfile) } }, [
    `seccomp=${seccompProfile}`,
  ]),
  securityCase("no apparmor", { AppArmor: { Mode: "disabled" } }, ["apparmor=unconfined"]),
  securityCase("selinux labels", { SELinuxContext: { User: "u", Role: "r", Type: "t", Level: "l" } }, [
    ...["label=user:u", "label=role:r", "label=type:t", "label=level:l"],
  ]),
  securityCase("selinux off", { SELinuxContext: { Disable: true } }, ["label=disable"]),
];

const mounts: readonly FieldCase[] = [
  mountCase("volume", {
    ...({ Type: "volume", Source: "skein-fields", Target: "/data", ReadOnly: true } as const),
    VolumeOptions: {
      NoCopy: true,
      Labels: { a: "b" },
      DriverConfig: { Name: "local", Options: { type: "tmpfs", device: "tmpfs" } },
    },
  }),
  mountCase("bind", {
    ...({ Type: "bind", Source: "/tmp", Target: "/b", ReadOnly: true, Consistency: "cached" } as const),
    BindOptions: { Propagation: "rprivate", NonRecursive: true },
  }),
  mountCase("tmpfs", { Type: "tmpfs", Target: "/t", TmpfsOptions: { SizeBytes: mebibyte, Mode: 0o700 } }),
  {
    what: "anonymous volume",
    container: { Mounts: [{ Type: "volume", Target: "/v" }] },
    body: { HostConfig: { Mounts: [{ Type: "volume", Target: "/v" }] } },
  },
  hostConfigCase(
    "tmpfs with mount options",
    {
      Mounts: [
        {
          ...({ Type: "tmpfs", Target: "/t" } as const),
          TmpfsOptions: { SizeBytes: mebibyte, Mode: 0o700, Options: [["exec"], ["uid", "5"]] },
        },
      ],
    },
    { Tmpfs: { "/t": `size=${mebibyte},mode=700,exec,uid=5` } },
  ),
];

const resources: readonly FieldCase[] = [
  taskCase("cpu limit", { Resources: { Limits: { NanoCPUs: 1.5e9 } } }, { CpuPeriod: 100_000, CpuQuota: 150_000 }),
  taskCase("process limit", { Resources: { Limits: { Pids: 20 } } }, { PidsLimit: 20 }),
  taskCase(
    "memory limit and reservation",
    { Resources: { Limits: { MemoryBytes: 64 * mebibyte }, Reservations: { MemoryBytes: 32 * mebibyte } } },
    { Memory: 64 * mebibyte, MemoryReservation: 32 * mebibyte },
  ),
  taskCase(
    "log driver",
    { LogDriver: { Name: "json-file", Options: { "max-size": "1m" } } },
    { LogConfig: { Type: "json-file", Config: { "max-size": "1m" } } },
  ),
  {
    ...taskCase("options for the default log driver", { LogDriver: { Options: { "max-file": "2" } } }, {}),
    body: { HostConfig: { LogConfig: { Type: "", Config: { "max-file": "2" } } } },
    shown: { HostConfig: { LogConfig: { Type: "json-file", Config: { "max-file": "2" } } } },
  },
];

/** Limits that only some kernels support. The engine may warn that it ignores them. */
export const kernelCases: readonly FieldCase[] = [
  taskCase(
    "swap with a memory limit",
    { Resources: { Limits: { MemoryBytes: 64 * mebibyte }, SwapBytes: 16 * mebibyte } },
    { Memory: 64 * mebibyte, MemorySwap: 80 * mebibyte },
  ),
  taskCase(
    "unlimited swap",
    { Resources: { Limits: { MemoryBytes: 64 * mebibyte }, SwapBytes: -1 } },
    { Memory: 64 * mebibyte, MemorySwap: -1 },
  ),
  taskCase("swappiness", { Resources: { MemorySwappiness: 10 } }, { MemorySwappiness: 10 }),
];

/**
 * Test cases with containers that some hosts cannot start. The test creates these containers but does not start them.
 */
export const unstartedCases: readonly FieldCase[] = [
  hostConfigCase("privileged", { Labels: { "skein.privileged": "true" } }, { Privileged: true }),
  hostConfigCase(
    "all GPUs",
    { Labels: { "skein.gpus": "all" } },
    { DeviceRequests: [{ Driver: "", Count: -1, Capabilities: [["gpu"]] }] },
  ),
  hostConfigCase(
    "two GPUs",
    { Labels: { "skein.gpus": "2" } },
    { DeviceRequests: [{ Driver: "", Count: 2, Capabilities: [["gpu"]] }] },
  ),
];

export const fieldCases: readonly FieldCase[] = [...process, ...host, ...privileges, ...mounts, ...resources];

/** The fields that have no test case here, because the worker mounts secrets and configs as files. */
export const workerFields: readonly (keyof ContainerSpec)[] = ["Secrets", "Configs"];

/** Lists all container spec fields. If a field is added to the model but not to this list, compilation fails. */
export const allFields: Readonly<Record<keyof ContainerSpec, true>> = {
  Image: true,
  Labels: true,
  Command: true,
  Args: true,
  Hostname: true,
  Env: true,
  Dir: true,
  User: true,
  Groups: true,
  Privileges: true,
  Init: true,
  StopSignal: true,
  TTY: true,
  OpenStdin: true,
  ReadOnly: true,
  Mounts: true,
  StopGracePeriod: true,
  Healthcheck: true,
  Hosts: true,
  DNSConfig: true,
  Secrets: true,
  Configs: true,
  Isolation: true,
  Sysctls: true,
  CapabilityAdd: true,
  CapabilityDrop: true,
  Ulimits: true,
  OomScoreAdj: true,
};

function hostConfigCase(what: string, container: Partial<ContainerSpec>, HostConfig: Body): FieldCase {
  return { what, container, body: { HostConfig } };
}

function securityCase(
  what: string,
  Privileges: ContainerSpec["Privileges"],
  SecurityOpt: readonly string[],
): FieldCase {
  return { what, container: { ...(Privileges && { Privileges }) }, body: { HostConfig: { SecurityOpt } } };
}

function mountCase(what: string, mount: Mount): FieldCase {
  return hostConfigCase(what, { Mounts: [mount] }, { Mounts: [mount] });
}

function taskCase(what: string, task: Partial<TaskSpec>, HostConfig: Body): FieldCase {
  return { what, task, body: { HostConfig } };
}

function expectPath(): string {
  return "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
}

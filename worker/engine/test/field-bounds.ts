import type { ContainerSpec, Mount, TaskSpec } from "../../../model/service/spec.ts";

/*
 * Boundary values for container spec fields, grouped by whether engines accept them. The managers must accept and
 * reject the same values as the engines. One test runs these cases through the managers' parser, and another through a
 * real engine.
 */

export interface BoundCase {
  readonly what: string;
  readonly container?: Partial<ContainerSpec>;
  readonly task?: Partial<TaskSpec>;
}

const mebibyte = 1024 * 1024;
const longName = "a".repeat(255);

/** Values that every engine accepts. They include the values that mean "none" or "default" in Docker Swarm. */
export const acceptedCases: readonly BoundCase[] = [
  { what: "nothing", container: { Command: [""], Args: ["/bin/sleep", "60"], Dir: "", User: "", StopSignal: "" } },
  ...fieldCases("Env", [["A=1", "A", "a b=", "A=="]]),
  ...fieldCases("Dir", ["/", "/new/../folder", `/${longName}`]),
  ...fieldCases("Hostname", ["a".repeat(64), "a_b.c d"]),
  ...fieldCases("User", ["2147483647:2147483647", ":0", "0:"]),
  ...fieldCases("Groups", [["0", "2147483647"]]),
  ...fieldCases("StopSignal", ["sigterm", "USR1", "SIGRTMIN+15", "RTMAX-14", "1", "64"]),
  ...fieldCases("CapabilityAdd", [["net_raw", "CAP_CHOWN"]]),
  ...fieldCases("CapabilityDrop", [["ALL"], ["audit_read"]]),
  ...fieldCases("OomScoreAdj", [1000]),
  ...fieldCases("StopGracePeriod", [0, 2 ** 62]),
  ...fieldCases("Ulimits", [
    [
      ...["core", "CPU", "data", "fsize", "locks", "rss", "rttime", "stack"].map((Name) => ulimit(Name, -1, -1)),
      ...["nofile", "nproc", "memlock"].map((Name) => ulimit(Name, 1000, 1000)),
      ...["msgqueue", "nice", "rtprio", "sigpending"].map((Name) => ulimit(Name, 0, 0)),
    ],
    [ulimit("as", 2 ** 40, -1), ulimit("core", 0, 5)],
  ]),
  ...fieldCases("Sysctls", [
    { "net.core.somaxconn": "99", "net/ipv4/ip_forward": "1", "kernel.domainname": "a", "fs.mqueue.msg_max": "9" },
    { "kernel.shmmax": "99999", "kernel/msgmax": "8192", "kernel.sem": "250 32000 100 128", "kernel.shmmni": "99" },
  ]),
  ...fieldCases("Hosts", [["10.0.0.1 a b", "::1 c", "::ffff:1.2.3.4 d"]]),
  ...fieldCases("Healthcheck", [
    { Test: ["CMD", "true"], Interval: 1_000_000, Timeout: 0, StartPeriod: 0, Retries: 0 },
  ]),
  ...["{}", '{"defaultAction":"SCMP_ACT_ALLOW","syscalls":[{"names":["mkdir"],"action":"SCMP_ACT_ERRNO"}]}'].map(
    seccomp,
  ),
  ...mountCases([
    tmpfs({ Target: `/${longName}/b:c`, TmpfsOptions: { SizeBytes: 0, Mode: 0o7777 } }),
    tmpfs({ TmpfsOptions: { Options: [["exec"], ["uid", "5"], ["size", "50%"], ["mode", "1777"], []] } }),
    { Type: "volume", Target: "/v" },
    { Type: "volume", Target: "/v", Source: "skein-bounds", VolumeOptions: { DriverConfig: { Name: "local" } } },
    { Type: "bind", Target: "/proc/uptime", Source: "/etc/hosts", ReadOnly: true },
  ]),
  ...labelCases({
    "skein.shm-size": ["1", "8000p"],
    "skein.devices": ["/dev/null:/dev/x:rr,/dev/zero:/dev/x"],
  }),
  ...resourceCases([
    { Limits: { NanoCPUs: 0, MemoryBytes: 0, Pids: -1 } },
    { Limits: { NanoCPUs: 10_000_000, MemoryBytes: 6 * mebibyte, Pids: 5 }, SwapBytes: 0 },
    // These limits exceed the resources of any host.
    { Limits: { NanoCPUs: 1e18, MemoryBytes: 2 ** 62, Pids: 2 ** 50 } },
    { Limits: { MemoryBytes: 2 ** 61 }, SwapBytes: 2 ** 62 + 2 ** 61 },
    { Limits: { MemoryBytes: 8 * mebibyte }, Reservations: { NanoCPUs: 1_000_000, MemoryBytes: 4 * mebibyte } },
    { Reservations: { NanoCPUs: 64e9, MemoryBytes: 2 ** 62 } },
  ]),
  ...logDriverCases([
    { Name: "none", Options: { anything: "" } },
    { Options: { mode: "", "max-file": "2", "max-size": "1m", compress: "true" } },
    { Name: "json-file", Options: { mode: "non-blocking", "max-buffer-size": "1.5m", tag: "{{.Name}}", env: "A" } },
    { Name: "local", Options: { "max-file": "1", compress: "False", "max-size": "0" } },
  ]),
];

/** Values that every engine rejects, either when it creates the container or when it starts it. */
export const rejectedCases: readonly BoundCase[] = [
  { what: "Command", container: { Command: [""], Args: [] } },
  ...fieldCases("Env", [[""], ["=1"], ["A=\0"]]),
  ...fieldCases("Dir", ["relative", "./a", "\\a", `/${longName}a`, "/a\0"]),
  ...fieldCases("Hostname", ["a".repeat(65), "é".repeat(33), "a\0"]),
  ...fieldCases("User", ["-1", "2147483648", "0:2147483648"]),
  ...fieldCases("Groups", [[""], ["-1"], ["2147483648"], ["1:2"]]),
  ...fieldCases("StopSignal", ["0", "SIGNONSENSE", "SIGSIGTERM", " TERM", "SIGRTMIN+16", "RTMAX-15"]),
  ...fieldCases("CapabilityAdd", [["NONSENSE"], [""], ["CAP_ALL"]]),
  ...fieldCases("CapabilityDrop", [["NONSENSE"]]),
  ...fieldCases("OomScoreAdj", [-1001, 1001]),
  ...fieldCases("Ulimits", [
    [ulimit("nothing", 1, 1)],
    [ulimit("nofile", 200, 100)],
    [ulimit("core", -1, 100)],
    [ulimit("nofile", 5, -1)],
    [ulimit("nofile", 5, 2_147_483_585)],
  ]),
  ...["vm.max_map_count", "kernel.hostname", "kernel.pid_max", "fs.file-max", "net", "net.", ""].map((name) => ({
    what: `Sysctls ${name}`,
    container: { Sysctls: { [name]: "1" } },
  })),
  {
    what: "IPC sysctls with the host IPC namespace",
    container: { Labels: { "skein.ipc": "host" }, Sysctls: { "kernel.msgmax": "8192" } },
  },
  ...fieldCases("Hosts", [["nowhere a"], ["010.0.0.1 a"], ["fe80::1%eth0 a"], ["10.0.0.1 a:b"]]),
  ...(["Interval", "Timeout", "StartPeriod"] as const).flatMap((name) =>
    fieldCases("Healthcheck", [{ Test: ["CMD", "true"], [name]: 999_999 }]),
  ),
  ...fieldCases("Healthcheck", [{ Retries: -1 }]),
  ...["[]", "words", '{"defaultAction":"NOTHING"}', '{"syscalls":[{"names":["mkdir"],"action":"NO"}]}'].map(seccomp),
  ...mountCases([
    ...["/", "/a/..", "/\\", "a", `/${longName}a`, "/a\0"].map((Target) => tmpfs({ Target })),
    { Type: "volume", Target: "/v", ReadOnly: true },
    ...["a", "_ab", "a b", "./a"].map(
      (Source) =>
        ({ Type: "volume", Target: "/v", Source, VolumeOptions: { DriverConfig: { Name: "local" } } }) as const,
    ),
    ...[
      ["nothing"],
      ["uid"],
      ["uid", "x"],
      ["exec", "x"],
      ["size", "x"],
      ["uid", "5", "6"],
      ["remount"],
      ["constructor", "x"],
    ].map((option) => tmpfs({ TmpfsOptions: { Options: [option] } })),
    { Type: "bind", Target: "/b", Source: "tmp" },
  ]),
  ...[
    ["/a", "/a/"],
    ["/a/b", "/a//b"],
  ].map((targets) => ({
    what: `Mounts ${targets}`,
    container: { Mounts: targets.map((Target) => tmpfs({ Target })) },
  })),
  ...resourceCases([
    { Limits: { NanoCPUs: 9_990_000 } },
    { Limits: { MemoryBytes: 6 * mebibyte - 1 } },
    { Limits: { MemoryBytes: 8 * mebibyte }, MemorySwappiness: 101 },
  ]),
  ...logDriverCases([
    { Name: "json-file", Options: { mode: "loud" } },
    { Name: "json-file", Options: { mode: "blocking", "max-buffer-size": "1m" } },
    { Name: "json-file", Options: { mode: "non-blocking", "max-buffer-size": "x" } },
    ...["json-file", "local"].flatMap((Name) =>
      [{ loud: "1" }, { "max-size": "x" }, { "max-size": "-1" }, { "max-file": "0" }, { "max-file": "x" }].map(
        (Options) => ({ Name, Options }) as const,
      ),
    ),
    { Name: "json-file", Options: { compress: "x" } },
    { Name: "json-file", Options: { "max-size": "0" } },
    { Name: "json-file", Options: { constructor: "x" } },
  ]),
];

/**
 * Values that only some engines accept, depending on the engine version, the host, the plugins or the image. Managers
 * must not reject these values.
 */
export const nodeDependentCases: readonly BoundCase[] = [
  ...fieldCases("CapabilityAdd", [["BPF"], ["CAP_PERFMON"], ["CHECKPOINT_RESTORE"], ["ALL"]]),
  ...fieldCases("User", ["somebody"]),
  ...fieldCases("Groups", [["somebody"]]),
  ...fieldCases("OomScoreAdj", [-1000]),
  ...fieldCases("Ulimits", [[ulimit("nofile", 2_147_483_584, 2_147_483_584)], [ulimit("nice", 40, 40)]]),
  ...fieldCases("Sysctls", [{ "net.nothing": "1" }]),
  ...fieldCases("Hosts", [["host-gateway a"]]),
  ...mountCases([
    { Type: "bind", Target: "/b", Source: "/not/there", BindOptions: { Propagation: "shared" } },
    { Type: "volume", Target: "/v", Source: "of/a plugin" },
    // The driver options matter only if the volume does not exist yet.
    { Type: "volume", Target: "/v", Source: "there", VolumeOptions: { DriverConfig: { Options: { type: "nfs" } } } },
    {
      Type: "volume",
      Target: "/v",
      Source: "share",
      VolumeOptions: { DriverConfig: { Name: "nfs", Options: { a: "" } } },
    },
    { Type: "volume", Target: "/v", Source: "whole", VolumeOptions: { Subpath: "a/../b" } },
    { Type: "volume", Target: "/v", Source: "{{.Node.Hostname}}", VolumeOptions: { DriverConfig: { Name: "local" } } },
  ]),
  ...labelCases({ "skein.devices": ["/dev/nothere"] }),
  ...logDriverCases([
    { Name: "a-plugin", Options: { loud: "1", "max-size": "x" } },
    { Options: { "max-buffer-size": "1m" } },
    { Name: "json-file", Options: { compress: "true" } },
    { Name: "local", Options: { tag: "a", "max-file": "1" } },
  ]),
];

function fieldCases<Key extends keyof ContainerSpec>(
  field: Key,
  values: readonly ContainerSpec[Key][],
): readonly BoundCase[] {
  return values.map((value) => ({ what: formatCaseName(field, value), container: { [field]: value } }));
}

function mountCases(mounts: readonly Mount[]): readonly BoundCase[] {
  return mounts.map((mount) => ({ what: formatCaseName("Mounts", mount), container: { Mounts: [mount] } }));
}

function tmpfs(mount: Partial<Mount>): Mount {
  return { Type: "tmpfs", Target: "/t", ...mount };
}

function labelCases(labels: Readonly<Record<string, readonly string[]>>): readonly BoundCase[] {
  return Object.entries(labels).flatMap(([label, values]) =>
    values.map((value) => ({ what: `${label} ${value}`, container: { Labels: { [label]: value } } })),
  );
}

function seccomp(profile: string): BoundCase {
  return {
    what: `Seccomp.Profile ${profile}`,
    container: { Privileges: { Seccomp: { Mode: "custom", Profile: btoa(profile) } } },
  };
}

function resourceCases(resources: readonly NonNullable<TaskSpec["Resources"]>[]): readonly BoundCase[] {
  return resources.map((Resources) => ({ what: formatCaseName("Resources", Resources), task: { Resources } }));
}

function logDriverCases(drivers: readonly NonNullable<TaskSpec["LogDriver"]>[]): readonly BoundCase[] {
  return drivers.map((LogDriver) => ({ what: formatCaseName("LogDriver", LogDriver), task: { LogDriver } }));
}

function ulimit(Name: string, Soft: number, Hard: number): NonNullable<ContainerSpec["Ulimits"]>[number] {
  return { Name, Soft, Hard };
}

function formatCaseName(field: string, value: unknown): string {
  return `${field} ${JSON.stringify(value)}`.replaceAll(longName, "aa…");
}

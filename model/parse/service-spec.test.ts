import { describe, expect, test } from "vitest";
import { SkeinError } from "../shared/error.ts";
import { validateServiceSpec } from "./service-check.ts";
import { parseServiceSpec } from "./service-spec.ts";

interface Failure {
  readonly http: number;
  readonly text: string;
}

/** Returns the error that a client would receive, or undefined if the spec is accepted. */
function getRejection(json: unknown): Failure | undefined {
  try {
    validateServiceSpec(parseServiceSpec(json));
    return undefined;
  } catch (error) {
    if (!(error instanceof SkeinError)) throw error;
    return { http: error.http, text: error.clientText };
  }
}

type Loose = Record<string, unknown>;
const service = (overrides: Loose): Loose => ({
  Name: "web",
  TaskTemplate: { ContainerSpec: { Image: "busybox" } },
  ...overrides,
});
const task = (overrides: Loose): Loose =>
  service({ TaskTemplate: { ContainerSpec: { Image: "busybox" }, ...overrides } });
const container = (overrides: Loose): Loose => task({ ContainerSpec: { Image: "busybox", ...overrides } });
const ports = (Mode: string, ...Ports: Loose[]): Loose => service({ EndpointSpec: { Mode, Ports } });
const file = (Name: string): Loose => ({ Name, UID: "0", GID: "0", Mode: 292 });

const invalidSpecs: readonly (readonly [what: string, spec: Loose, text: string])[] = [
  ["no name", service({ Name: "" }), "meta: name must be provided"],
  ["a name that is not a DNS label", service({ Name: "my.stack" }), "name must be valid as a DNS name component"],
  ["a name that ends with a hyphen", service({ Name: "web-" }), "name must be valid as a DNS name component"],
  ["a long name", service({ Name: "a".repeat(64) }), "name must be 63 characters or fewer"],
  [
    "fencing combined with start-first updates",
    service({ Labels: { "skein.on-lost": "fence" }, UpdateConfig: { Order: "start-first" } }),
    "label skein.on-lost: the value 'fence' does not allow a new task to start before the old task stops",
  ],
  ["no image", service({ TaskTemplate: {} }), "ContainerSpec: image reference must be provided"],
  [
    "an invalid image reference",
    container({ Image: "Bad Image" }),
    'ContainerSpec: "Bad Image" is not a valid repository/tag',
  ],
  [
    "an invalid device path",
    container({ Labels: { "skein.devices": "/dev/null,ttyUSB0" } }),
    'container label skein.devices: "ttyUSB0" is not a valid device, such as /dev/ttyUSB0',
  ],
  [
    "a non-boolean privileged label",
    container({ Labels: { "skein.privileged": "yes" } }),
    '"yes" is not true or false',
  ],
  ["an invalid GPU count", container({ Labels: { "skein.gpus": "some" } }), '"some" is not "all" or a number of GPUs'],
  [
    "another container's PID namespace",
    container({ Labels: { "skein.pid": "container:a" } }),
    '"container:a" is not "host"',
  ],
  [
    "an overflowing shm size",
    container({ Labels: { "skein.shm-size": "99999p" } }),
    '"99999p" is not a size such as 256m',
  ],
  [
    "an unknown docker-socket value",
    container({ Labels: { "skein.docker-socket": "ours" } }),
    '"ours" is not one of engine, view',
  ],
  ["a non-numeric shm size", container({ Labels: { "skein.shm-size": "much" } }), '"much" is not a size such as 256m'],
  [
    "a service label set on the container",
    container({ Labels: { "skein.on-lost": "keep" } }),
    "label skein.on-lost has no effect on containers; set it on the service (compose: deploy.labels)",
  ],
  [
    "a CPU limit below the minimum",
    task({ Resources: { Limits: { NanoCPUs: 100_000 } } }),
    "invalid cpu value 0.0001: Must be at least 0.01 (Resources.Limits.NanoCPUs)",
  ],
  ["negative CPU", task({ Resources: { Reservations: { NanoCPUs: -1 } } }), "Must be at least 0.001"],
  [
    "a memory reservation below the minimum",
    task({ Resources: { Reservations: { MemoryBytes: 1024 } } }),
    "invalid memory value 1024: Must be at least 4MiB (Resources.Reservations.MemoryBytes)",
  ],
  ["a negative delay", task({ RestartPolicy: { Delay: -1 } }), "TaskSpec: restart-delay cannot be negative"],
  ["a negative window", task({ RestartPolicy: { Window: -1 } }), "TaskSpec: restart-window cannot be negative"],
  ["a negative update delay", service({ UpdateConfig: { Delay: -1 } }), "TaskSpec: update-delay cannot be negative"],
  [
    "a negative update monitor period",
    service({ RollbackConfig: { Monitor: -1 } }),
    "TaskSpec: update-monitor cannot be negative",
  ],
  [
    "a failure ratio above 1",
    service({ UpdateConfig: { MaxFailureRatio: 1.5 } }),
    "TaskSpec: update-maxfailureratio cannot be less than 0 or bigger than 1",
  ],
  [
    "two mounts with the same target",
    container({
      Mounts: [
        { Type: "volume", Target: "/a" },
        { Type: "bind", Source: "/b", Target: "/a" },
      ],
    }),
    "ContainerSpec: duplicate mount point: /a",
  ],
  ["a mount without target", container({ Mounts: [{ Type: "volume" }] }), "mount target must be provided"],
  [
    "a relative bind source",
    container({ Mounts: [{ Type: "bind", Source: "b", Target: "/a" }] }),
    "invalid bind mount source, must be an absolute path: b",
  ],
  [
    "tmpfs with a source",
    container({ Mounts: [{ Type: "tmpfs", Source: "b", Target: "/a" }] }),
    "invalid tmpfs source",
  ],
  [
    "options for a different mount type",
    container({ Mounts: [{ Type: "tmpfs", Target: "/a", BindOptions: { Propagation: "shared" } }] }),
    "BindOptions cannot be used with type tmpfs",
  ],
  [
    "a health check interval below 1ms",
    container({ Healthcheck: { Interval: 1 } }),
    "ContainerSpec: Interval in HealthConfig cannot be less than 1ms",
  ],
  [
    "a health check timeout below 1ms",
    container({ Healthcheck: { Timeout: 1 } }),
    "ContainerSpec: Timeout in HealthConfig cannot be less than 1ms",
  ],
  [
    "a health check start period below 1ms",
    container({ Healthcheck: { StartPeriod: 1 } }),
    "StartPeriod in HealthConfig cannot be less than 1ms",
  ],
  [
    "negative retries",
    container({ Healthcheck: { Retries: -1 } }),
    "ContainerSpec: Retries in HealthConfig cannot be negative",
  ],
  [
    "a duplicate published port",
    ports("vip", { TargetPort: 80, PublishedPort: 80 }, { TargetPort: 81, PublishedPort: 80, PublishMode: "host" }),
    "EndpointSpec: duplicate published ports provided",
  ],
  [
    "an ingress port in dnsrr mode",
    ports("dnsrr", { TargetPort: 80, PublishedPort: 80 }),
    "EndpointSpec: port published with ingress mode can't be used with dnsrr mode",
  ],
  ["no target port", ports("vip", { PublishedPort: 80 }), "invalid target port 0"],
  [
    "an out-of-range published port",
    ports("vip", { TargetPort: 80, PublishedPort: 65_536 }),
    "invalid published port 65536",
  ],
  ["two modes", service({ Mode: { Replicated: {}, Global: {} } }), "must specify only one service mode"],
  [
    "negative job concurrency",
    service({ Mode: { ReplicatedJob: { MaxConcurrent: -1 } } }),
    "Maximum concurrent jobs must not be negative",
  ],
  [
    "negative total completions",
    service({ Mode: { ReplicatedJob: { TotalCompletions: -1 } } }),
    "Total completed jobs must not be negative",
  ],
  [
    "a job with an update config",
    service({ Mode: { GlobalJob: {} }, UpdateConfig: {} }),
    "Jobs may not have an update config",
  ],
  ["a secret without id", container({ Secrets: [{ SecretName: "a", File: file("a") }] }), "malformed secret reference"],
  [
    "a secret without file",
    container({ Secrets: [{ SecretID: "1", SecretName: "a" }] }),
    "malformed file secret reference",
  ],
  [
    "two secrets with the same target",
    container({
      Secrets: [
        { SecretID: "1", SecretName: "a", File: file("x") },
        { SecretID: "2", SecretName: "b", File: file("x") },
      ],
    }),
    "secret references 'a' and 'b' have a conflicting target: 'x'",
  ],
  [
    "a config without target",
    container({ Configs: [{ ConfigID: "1", ConfigName: "a" }] }),
    "malformed config reference",
  ],
  [
    "two configs with the same target",
    container({
      Configs: [
        { ConfigID: "1", ConfigName: "a", File: file("x") },
        { ConfigID: "2", ConfigName: "b", File: file("x") },
      ],
    }),
    "config references 'a' and 'b' have a conflicting target: 'x'",
  ],
  [
    "a string instead of a list",
    container({ Env: "A=1" }),
    "invalid JSON: TaskTemplate.ContainerSpec.Env must be a list of strings",
  ],
  [
    "a list element of the wrong type",
    container({ Env: ["A=1", 2] }),
    "invalid JSON: TaskTemplate.ContainerSpec.Env[1] must be a string",
  ],
  [
    "negative replicas",
    service({ Mode: { Replicated: { Replicas: -1 } } }),
    "invalid JSON: Mode.Replicated.Replicas must be a whole number, 0 or more",
  ],
  [
    "a fractional replica count",
    service({ Mode: { replicated: { replicas: 0.5 } } }),
    "Mode.Replicated.Replicas must be a whole number",
  ],
  ["a huge number", task({ ForceUpdate: 1e19 }), "TaskTemplate.ForceUpdate must be a whole number below 2^63"],
  ["an out-of-range OOM score", container({ OomScoreAdj: 1001 }), "invalid OomScoreAdj 1001: must be between -1000"],
  [
    "an unknown enum value",
    task({ RestartPolicy: { Condition: "maybe" } }),
    'invalid TaskTemplate.RestartPolicy.Condition: "maybe"',
  ],
  ["a body that is a list", [] as unknown as Loose, "invalid JSON: the body must be an object"],
  [
    "an oversized environment variable",
    container({ Env: ["A=1", `B=${"x".repeat(2 ** 20)}`] }),
    "invalid JSON: TaskTemplate.ContainerSpec.Env[1] must be a string of at most 1048576 characters",
  ],
  [
    "an overlong image reference",
    container({ Image: "a/".repeat(1_000) }),
    "invalid JSON: TaskTemplate.ContainerSpec.Image must be a string of at most 1000 characters",
  ],
  [
    "too many environment variables",
    container({ Env: Array(10_001).fill("A=1") }),
    "invalid JSON: TaskTemplate.ContainerSpec.Env must be a list of at most 10000 strings",
  ],
  [
    "too many constraints",
    task({ Placement: { Constraints: Array(1_001).fill("node.id!=a") } }),
    "invalid JSON: TaskTemplate.Placement.Constraints must be a list of at most 1000 strings",
  ],
  [
    "too many labels",
    service({ Labels: Object.fromEntries(Array.from({ length: 10_001 }, (_, at) => [`label${at}`, ""])) }),
    "invalid JSON: Labels must be an object of at most 10000 fields",
  ],
];

test.each(invalidSpecs)("responds with 400 for %s", (_, spec, text) => {
  const found = getRejection(spec);
  expect(found?.http).toBe(400);
  expect(found?.text).toContain(text);
});

const unsupportedSpecs: readonly (readonly [string, Loose])[] = [
  ["PluginSpec", task({ PluginSpec: { Name: "x" } })],
  ["NetworkAttachmentSpec", task({ NetworkAttachmentSpec: { ContainerID: "x" } })],
  ["cluster volumes", container({ Mounts: [{ Type: "cluster", Source: "v", Target: "/a" }] })],
  ["image mounts", container({ Mounts: [{ Type: "image", Source: "v", Target: "/a" }] })],
  ["credential specs", container({ Privileges: { CredentialSpec: { File: "x" } } })],
];

test.each(unsupportedSpecs)("responds with 501 for %s", (_, spec) => {
  expect(getRejection(spec)?.http).toBe(501);
});

test('adds swarmkit\'s "rpc error" prefix to validation errors but not to JSON type errors', () => {
  expect(getRejection(service({ Name: "" }))?.text).toBe(
    "rpc error: code = InvalidArgument desc = meta: name must be provided",
  );
  expect(getRejection(service({ Name: 5 }))?.text).toBe("invalid JSON: Name must be a string");
});

test("can increment a ForceUpdate value that is a nanosecond timestamp", () => {
  const read = (ForceUpdate: number) => parseServiceSpec(task({ ForceUpdate })).TaskTemplate.ForceUpdate;
  const first = read(1.8e18);
  expect(read(first)).toBe(first);
  expect(read(first + 1)).toBe(first + 1);
  expect(read(1.8e18 + 1e6)).not.toBe(first);
});

describe("specs sent by real clients", () => {
  test("parses the spec sent by `docker service create`", () => {
    const sent = {
      Name: "web",
      Labels: {},
      TaskTemplate: {
        ContainerSpec: { Image: "nginx:latest", Init: false, DNSConfig: {} },
        Resources: { Limits: {}, Reservations: {} },
        RestartPolicy: { Condition: "any", Delay: 0, MaxAttempts: 0 },
        Placement: {},
        ForceUpdate: 0,
      },
      Mode: { Replicated: {} },
      EndpointSpec: { Mode: "vip" },
    };
    expect(getRejection(sent)).toBeUndefined();
    expect(parseServiceSpec(sent)).toEqual({
      ...sent,
      TaskTemplate: { ...sent.TaskTemplate, Runtime: "container" },
    });
  });

  test("parses a docker-py spec with mixed-case keys, nulls and no mode", () => {
    const sent = {
      Name: "web",
      Labels: null,
      TaskTemplate: { ContainerSpec: { Image: "nginx", Args: null, Env: ["A=1"], Hosts: [], TTY: false } },
      UpdateConfig: { order: "Start-First" },
      Mode: { replicated: { Replicas: 5 } },
    };
    expect(parseServiceSpec(sent)).toEqual({
      Name: "web",
      Labels: {},
      TaskTemplate: { ContainerSpec: { Image: "nginx", Env: ["A=1"] }, ForceUpdate: 0, Runtime: "container" },
      UpdateConfig: { Parallelism: 0, MaxFailureRatio: 0, Order: "start-first" },
      Mode: { Replicated: { Replicas: 5 } },
      EndpointSpec: { Mode: "vip" },
    });
  });

  test("ignores the unknown keys that dockerode sends", () => {
    const sent = {
      Name: "web",
      TaskTemplate: { ContainerSpec: { Image: "a" } },
      EndpointSpec: { ExposedPorts: ["80"] },
      version: 3,
    };
    expect(parseServiceSpec(sent)).toMatchObject({ Name: "web", EndpointSpec: { Mode: "vip" } });
  });

  test("leaves an already parsed spec unchanged when it is parsed again", () => {
    const sent = container({
      Init: false,
      StopGracePeriod: 0,
      Mounts: [
        {
          Type: "volume",
          Source: "v",
          Target: "/v",
          VolumeOptions: { Labels: { a: "b" }, DriverConfig: { Name: "local" } },
        },
      ],
      Secrets: [{ SecretID: "1", SecretName: "a", File: file("a") }],
      Healthcheck: { Test: ["CMD", "true"], Interval: 5_000_000_000 },
      Privileges: { NoNewPrivileges: true, Seccomp: { Mode: "default" } },
      Ulimits: [{ Name: "nofile", Hard: 5, Soft: -1 }],
    });
    const spec = parseServiceSpec({
      ...sent,
      Mode: { ReplicatedJob: {} },
      EndpointSpec: { Ports: [{ TargetPort: 80, PublishedPort: 0 }] },
    });
    expect(parseServiceSpec(JSON.parse(JSON.stringify(spec)))).toEqual(spec);
    expect(spec.Mode).toEqual({ ReplicatedJob: { MaxConcurrent: 1, TotalCompletions: 1 } });
    expect(spec.EndpointSpec?.Ports).toEqual([{ Protocol: "tcp", TargetPort: 80, PublishMode: "ingress" }]);
    expect(spec.TaskTemplate.ContainerSpec).toMatchObject({ Init: false, StopGracePeriod: 0 });
  });
});

test("ignores the order of keys and labels", () => {
  const container = { Image: "busybox", Healthcheck: { Retries: 3, Timeout: 2 }, StopGracePeriod: 5 };
  const reordered = { StopGracePeriod: 5, Healthcheck: { Timeout: 2, Retries: 3 }, Image: "busybox" };
  const original = parseServiceSpec({
    Name: "a",
    Labels: { x: "1", y: "2" },
    TaskTemplate: { ContainerSpec: container },
  });
  const other = parseServiceSpec({ TaskTemplate: { ContainerSpec: reordered }, Labels: { y: "2", x: "1" }, Name: "a" });
  expect(JSON.stringify(other)).toBe(JSON.stringify(original));
});

test("rejects an empty Mode in a spec that bypassed the parser's defaults", () => {
  const spec = { ...parseServiceSpec(service({})), Mode: {} };
  expect(() => validateServiceSpec(spec)).toThrow("Unrecognized service mode");
});

import { describe, expect, test } from "vitest";
import { parseServiceSpec } from "../parse/service-spec.ts";
import { isSameSpec, producesSameTasks } from "./canonical-spec.ts";
import type { ServiceSpec } from "./spec.ts";

type Loose = Record<string, unknown>;

const spec = (overrides: Loose): ServiceSpec =>
  parseServiceSpec({ Name: "web", TaskTemplate: { ContainerSpec: { Image: "nginx:1" } }, ...overrides });
const task = (overrides: Loose): ServiceSpec =>
  spec({ TaskTemplate: { ContainerSpec: { Image: "nginx:1" }, ...overrides } });
const container = (overrides: Loose): ServiceSpec => task({ ContainerSpec: { Image: "nginx:1", ...overrides } });
const ports = (...Ports: Loose[]): ServiceSpec => spec({ EndpointSpec: { Mode: "vip", Ports } });
const image = (Image: string, overrides: Loose = {}): ServiceSpec => task({ ContainerSpec: { Image }, ...overrides });

const digest = `sha256:${"ab".repeat(32)}`;
const mounts = ["/a", "/b"].map((Target) => ({ Type: "volume", Source: `v${Target}`, Target }));
const files = ["s1", "s2"].map((id) => ({
  SecretID: id,
  SecretName: id,
  File: { Name: id, UID: "0", GID: "0", Mode: 292 },
}));
const [http, https] = [80, 443].map((TargetPort) => ({ TargetPort, PublishedPort: TargetPort, Protocol: "tcp" }));
const amd64 = { Placement: { Platforms: [{ OS: "linux", Architecture: "amd64" }] } };

const equivalentCases: readonly (readonly [what: string, before: ServiceSpec, after: ServiceSpec])[] = [
  ["order of environment variables", container({ Env: ["A=1", "B=2"] }), container({ Env: ["B=2", "A=1"] })],
  ["order of labels", spec({ Labels: { a: "1", b: "2" } }), spec({ Labels: { b: "2", a: "1" } })],
  ["order of mounts", container({ Mounts: mounts }), container({ Mounts: mounts.toReversed() })],
  ["order of secrets", container({ Secrets: files }), container({ Secrets: files.toReversed() })],
  ["order of ports", ports(http ?? {}, https ?? {}), ports(https ?? {}, http ?? {})],
  [
    "order of networks and aliases",
    task({ Networks: [{ Target: "n1", Aliases: ["a", "b"] }, { Target: "n2" }] }),
    task({ Networks: [{ Target: "n2" }, { Target: "n1", Aliases: ["b", "a"] }] }),
  ],
  [
    "networks in the deprecated location",
    spec({ Networks: [{ Target: "n1" }] }),
    task({ Networks: [{ Target: "n1" }] }),
  ],
  [
    "order of constraints",
    task({ Placement: { Constraints: ["node.role==worker", "node.labels.a==1"] } }),
    task({ Placement: { Constraints: ["node.labels.a==1", "node.role==worker"] } }),
  ],
  ["an empty placement", task({}), task({ Placement: {}, Resources: { Limits: {}, Reservations: {} } })],
  [
    "explicit restart policy defaults",
    task({}),
    task({ RestartPolicy: { Condition: "any", Delay: 5e9, MaxAttempts: 0 } }),
  ],
  [
    "a job's condition",
    spec({ Mode: { GlobalJob: {} } }),
    { ...task({ RestartPolicy: { Condition: "on-failure" } }), Mode: { GlobalJob: {} } },
  ],
  ["an explicit default grace period", container({}), container({ StopGracePeriod: 10e9 })],
  ["explicit update config defaults", spec({}), spec({ UpdateConfig: { Parallelism: 1, Monitor: 5e9 } })],
  ["an explicit replica count of 1", spec({}), spec({ Mode: { Replicated: { Replicas: 1 } } })],
  [
    "an unset or zero published port",
    ports({ TargetPort: 80 }),
    ports({ TargetPort: 80, PublishedPort: 0, Protocol: "tcp" }),
  ],
  ["a fully qualified image name", image("nginx"), image("docker.io/library/nginx:latest")],
  ["a pinned image requested without its digest", image(`nginx:1@${digest}`, amd64), image("nginx:1")],
];

const differentCases: readonly (readonly [what: string, before: ServiceSpec, after: ServiceSpec])[] = [
  ["a path component named library", image("a/b:1"), image("library/a/b:1")],
  ["order of duplicate environment variables", container({ Env: ["A=1", "A=2"] }), container({ Env: ["A=2", "A=1"] })],
  ["order of arguments", container({ Args: ["a", "b"] }), container({ Args: ["b", "a"] })],
  [
    "order of name servers",
    container({ DNSConfig: { Nameservers: ["1.1.1.1", "9.9.9.9"] } }),
    container({ DNSConfig: { Nameservers: ["9.9.9.9", "1.1.1.1"] } }),
  ],
  ["a different restart delay", task({}), task({ RestartPolicy: { Delay: 6e9 } })],
  ["a zero grace period", container({}), container({ StopGracePeriod: 0 })],
  ["Init explicitly set to false", container({}), container({ Init: false })],
  ["a forced update", task({ ForceUpdate: 1 }), task({ ForceUpdate: 2 })],
  ["a different digest", image(`nginx:1@${digest}`), image(`nginx:1@${digest.replace("ab", "cd")}`)],
  ["a newly pinned digest", image("nginx:1"), image(`nginx:1@${digest}`)],
  ["a different tag", image(`nginx:1@${digest}`), image("nginx:2")],
  ["a different registry", image("nginx:1"), image("registry.example/nginx:1")],
  ["a different published port", ports(http ?? {}), ports({ ...http, PublishedPort: 8080 })],
];

describe("equivalent specs", () => {
  test.each(equivalentCases)("%s", (_, before, after) => {
    expect(isSameSpec(before, after)).toBe(true);
  });
});

describe("different specs", () => {
  test.each(differentCases)("%s", (_, before, after) => {
    expect([isSameSpec(before, after), producesSameTasks(before, after)]).toEqual([false, false]);
  });

  test.each([
    ["labels", spec({ Labels: { a: "1" } })],
    ["an empty label", spec({ Labels: { a: "" } })],
    ["replicas", spec({ Mode: { Replicated: { Replicas: 2 } } })],
    ["mode", spec({ Mode: { Global: {} } })],
    ["update settings", spec({ UpdateConfig: { Parallelism: 2 } })],
  ])("detects a spec change that does not replace tasks: %s", (_, after) => {
    expect([isSameSpec(spec({}), after), producesSameTasks(spec({}), after)]).toEqual([false, true]);
  });
});

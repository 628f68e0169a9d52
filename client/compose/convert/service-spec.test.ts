import { expect, test } from "vitest";
import { loadCompose } from "../load/loader.ts";
import { toServiceSpec } from "./service-spec.ts";
import { planStack } from "./stack-plan.ts";

function loaded(text: string) {
  const files = [{ name: "compose.yml", text }];
  return loadCompose({ files, directory: "/stack", variables: {}, readText: () => "" }).compose;
}

function buildSpec(lines: string) {
  const compose = loaded(`services:\n  web:\n    image: nginx\n${lines.replace(/^/gm, "    ")}`);
  return toServiceSpec("shop", "web", compose, { secrets: [], configs: [] });
}

test("converts tmpfs to a mount unless a volume has the same target", () => {
  const { TaskTemplate } = buildSpec("tmpfs: [/run, '/tmp:size=1m', /data]\nvolumes: [./data:/data]");
  expect(TaskTemplate.ContainerSpec.Mounts).toEqual([
    { Type: "bind", Source: "/stack/data", Target: "/data" },
    { Type: "tmpfs", Target: "/run" },
    { Type: "tmpfs", Target: "/tmp", TmpfsOptions: { SizeBytes: 2 ** 20 } },
  ]);
});

test("stores the compose keys that grant host access as container labels", () => {
  const reserved = (count: string) => {
    return `deploy: { resources: { reservations: { devices: [{ driver: nvidia, ${count}capabilities: [gpu] }] } } }`;
  };
  const getLabels = (lines: string) => {
    const { "com.docker.stack.namespace": _, ...labels } = buildSpec(lines).TaskTemplate.ContainerSpec.Labels ?? {};
    return labels;
  };
  expect(
    getLabels("devices: [/dev/a, '/dev/b:/dev/c:r', { source: /dev/d }]\nprivileged: true\nshm_size: 64m"),
  ).toEqual({
    "skein.privileged": "true",
    "skein.devices": "/dev/a,/dev/b:/dev/c:r,/dev/d:/dev/d:rwm",
    "skein.shm-size": String(2 ** 26),
  });
  expect(getLabels("gpus: all")).toEqual({ "skein.gpus": "all" });
  expect(getLabels(reserved("count: 2, "))).toEqual({ "skein.gpus": "2" });
  expect(getLabels(reserved(""))).toEqual({ "skein.gpus": "all" });
  expect(getLabels("privileged: false\nipc: private")).toEqual({});
  expect(getLabels("pid: host\nipc: host")).toEqual({ "skein.pid": "host", "skein.ipc": "host" });
});

test("maps security_opt and oom_score_adj to spec fields", () => {
  const options =
    "security_opt: ['no-new-privileges:true', seccomp=unconfined, 'apparmor:unconfined']\noom_score_adj: 5";
  expect(buildSpec(options).TaskTemplate.ContainerSpec).toMatchObject({
    Privileges: { NoNewPrivileges: true, Seccomp: { Mode: "unconfined" }, AppArmor: { Mode: "disabled" } },
    OomScoreAdj: 5,
  });
});

test("attaches only to the host network when network_mode is host", () => {
  expect(buildSpec("network_mode: host").TaskTemplate.Networks).toEqual([{ Target: "host" }]);
  expect(planStack("shop", loaded("services: { a: { image: a, network_mode: none } }"), () => "").networks).toEqual([]);
});

test("restricts published ports to a host address when every port specifies that address", () => {
  const answered = (ports: string) => buildSpec(`ports: [${ports}]`).Labels["skein.publish-on"];
  expect(answered('"127.0.0.1:80:80", { target: 81, host_ip: 127.0.0.1 }')).toBe("127.0.0.1");
  expect(answered('"0.0.0.0:80:80"')).toBeUndefined();
  expect(answered('"0.0.0.0:5432:5432", "80:80"')).toBe("all");
  expect(answered('"0.0.0.0:5432:5432", "6379:6379"')).toBeUndefined();
  expect(answered('"0.0.0.0:80:80", "5432:5432"')).toBeUndefined();
  const file = (address: string) => `services: { web: { image: a, ports: ["${address}:8${address.length}:80"] } }`;
  const files = ["127.0.0.1", "10.0.0.1"].map((address) => ({ name: address, text: file(address) }));
  expect(() => loadCompose({ files, directory: "/", variables: {}, readText: () => "" })).toThrow("the same addresses");
});

test("takes 0.0.0.0 on any port of a database image as the request for all addresses", () => {
  const file = 'services: { a: { image: "clickhouse/clickhouse-server:25", ports: ["0.0.0.0:8123:8123"] } }';
  const { Labels } = toServiceSpec("shop", "a", loaded(file), { secrets: [], configs: [] });
  expect(Labels["skein.publish-on"]).toBe("all");
});

test.each([
  ["linux/arm64/v8", { OS: "linux", Architecture: "arm64" }],
  ["linux/arm/v7", { OS: "linux" }],
  ["linux", { OS: "linux" }],
])("converts the `platform` key to the service's placement platform (%s)", (platform, requested) => {
  expect(buildSpec(`platform: ${platform}`).TaskTemplate.Placement).toEqual({ Platforms: [requested] });
});

test.each([
  ["always", "always"],
  ["missing", "missing"],
  ["if_not_present", "missing"],
  ["daily", undefined],
])("converts `pull_policy` to a label if Skein has an equivalent policy (%s)", (policy, label) => {
  expect(buildSpec(`pull_policy: ${policy}`).Labels["skein.pull"]).toBe(label);
});

test("passes a network's IPAM settings through unchanged", () => {
  const pool = "subnet: 10.7.0.0/24, gateway: 10.7.0.9, ip_range: 10.7.0.128/25, aux_addresses: { a: 10.7.0.5 }";
  const compose = loaded(
    `services: { web: { image: a, networks: [back] } }\nnetworks: { back: { ipam: { config: [{ ${pool} }] } } }`,
  );
  expect(planStack("shop", compose, () => "").networks[0]?.IPAM?.Config).toEqual([
    {
      Subnet: "10.7.0.0/24",
      Gateway: "10.7.0.9",
      IPRange: "10.7.0.128/25",
      AuxiliaryAddresses: { a: "10.7.0.5" },
    },
  ]);
});

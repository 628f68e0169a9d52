import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { parse } from "yaml";
import { skein } from "../test/session.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "skein-config-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

type Files = Readonly<Record<string, string>>;

/** Runs `stack config` without a daemon, in a directory that contains these files. */
async function config(files: Files, environment: Readonly<Record<string, string>> = {}) {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  return skein(["stack", "config"], { host: "unix:///nowhere/skein.sock", directory, environment });
}

/** Returns the services that `stack config` prints for these lines. */
async function printServices(lines: string, files: Files = {}, environment = {}) {
  const { exitCode, stdout, stderr } = await config(
    { "compose.yml": `services:\n  ${lines}\n`, ...files },
    environment,
  );
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: "" });
  // The cast matches the output format of `stack config`.
  return (parse(stdout) as { services: Readonly<Record<string, unknown>> }).services;
}

describe("environment variable values", () => {
  const read = async (dotenv: string, value: string) => {
    const text = `web: { image: a, environment: { VALUE: ${value} } }`;
    const { web } = await printServices(text, { ".env": dotenv }, { SHELL_ONLY: "shell" });
    return (web as { environment: { VALUE: unknown } }).environment.VALUE;
  };

  test.each([
    ["keeps an empty string", "VALUE=other", '""', ""],
    ["keeps an empty string even if the shell sets the variable", "SHELL_ONLY=a", "''", ""],
    ["takes a missing value from the shell", "VALUE=other", "", "other"],
    [
      "supports multi-line values",
      'KEY="-----BEGIN-----\na+b/c=\n\n  x # y\n-----END-----" # old\nB=1',
      "$KEY$B",
      "-----BEGIN-----\na+b/c=\n\n  x # y\n-----END-----1",
    ],
    [
      "supports multi-line values in single quotes and with CRLF",
      'KEY=\'{\r\n  "a": "$b"\r\n}\'\r\n',
      "$KEY",
      '{\n  "a": "$$b"\n}',
    ],
  ])("%s", async (_, dotenv, value, expected) => {
    expect(await read(dotenv, value)).toBe(expected);
  });

  test("supports multi-line values in an env_file", async () => {
    const env = 'A=1\nKEY="line = 1\nline 2=="\nB=2';
    const { web } = await printServices("web: { image: a, env_file: app.env }", { "app.env": env });
    expect(web).toMatchObject({ environment: { A: "1", KEY: "line = 1\nline 2==", B: "2" } });
  });
});

describe("output", () => {
  test("contains no YAML anchors when a value is reused", async () => {
    const used = "&all [seccomp:unconfined, 'no-new-privileges:false']";
    const text = `services:
      one: { image: a, command: &run [x], security_opt: ${used}, ulimits: &limits { nofile: 9 } }
      two: { extends: one, security_opt: *all, ulimits: *limits }
      three: { image: b, command: *run }`;
    const { exitCode, stdout } = await config({ "compose.yml": text });
    expect(exitCode).toBe(0);
    expect(stdout).not.toMatch(/[&*]\w/);
    expect(parse(stdout)).toMatchObject({
      services: { two: { image: "a", ulimits: { nofile: { soft: 9, hard: 9 } } } },
    });
  });

  test("can be parsed back to the same configuration", async () => {
    const text = `services:
      web:
        image: a
        tmpfs: [/run, "/tmp:size=64m,mode=700"]
        security_opt: [label=disable, "apparmor:unconfined"]
        gpus: [{ count: 2, capabilities: [gpu] }]
        labels: { "price$": "5$$", "$$": "$$$$x" }
        depends_on: { shell: { condition: service_started } }
      gpu: { image: a, deploy: { resources: { reservations: { memory: 1g, devices: [{ capabilities: [gpu] }] } } } }
      shell: { image: a, profiles: [debug] }`;
    const first = await config({ "compose.yml": text });
    expect(first).toMatchObject({ exitCode: 0, stderr: "" });
    expect(await config({ "compose.yml": first.stdout })).toEqual(first);
  });
});

test("handles thousands of merge keys", async () => {
  const names = Array.from({ length: 400 }, (_, index) => `part${index}`);
  const parts = names.map((name) => `  ${name}: { <<: *base, labels: { <<: *labels, name: ${name} } }\n`);
  const text = `x-labels: &labels { team: a }\nx-base: &base { image: b, labels: *labels, environment: { <<: [*labels, *labels] } }\nservices:\n${parts.join("")}`;
  const { exitCode, stdout } = await config({ "compose.yml": text });
  expect(exitCode).toBe(0);
  expect(stdout.match(/team: a/g)).toHaveLength(800);
});

describe("prints a single note for", () => {
  test.each([
    ["networks: { back: { driver: bridge } }", "note: these settings have no effect in a stack: driver: bridge"],
    [
      "networks: { back: { driver_opts: { com.docker.network.bridge.name: br0 } } }",
      "no effect in a stack: options of the bridge driver",
    ],
    ["networks: { back: { external: true, driver: macvlan } }", "no effect in a stack: driver"],
    [
      "networks: { back: { enable_ipv6: false, ipam: { config: [{ subnet: 10.9.0.0/24 }, { subnet: 'fd00::/64' }] } } }",
      "an IPv6 subnet without enable_ipv6",
    ],
  ])("%s", async (network, message) => {
    const { exitCode, stderr } = await config({
      "compose.yml": `${network}\nservices: { web: { image: a, networks: [back] } }`,
    });
    expect(exitCode).toBe(0);
    expect(stderr.trim().split("\n")).toEqual([expect.stringContaining(message)]);
  });
});

describe("never publishes ports on more addresses than the file specifies", () => {
  const port = (address: string, number: number) => ({
    mode: "ingress",
    protocol: "tcp",
    published: number,
    target: number,
    ...(address === "" ? {} : { host_ip: address }),
  });

  test.each([
    ['"10.0.0.1:80:80", "80:80", "[::]:80:80"', [port("", 80), port("", 80)], ""],
    ['"127.0.0.1:80:80", "10.0.0.1:80:80"', [port("127.0.0.1", 80), port("10.0.0.1", 80)], ""],
    ['"127.0.0.1:80:80", "[::1]:80:80"', [port("127.0.0.1", 80), port("::1", 80)], ""],
    [
      '{ target: 9, published: 9, host_ip: 127.0.0.1 }, "127.0.0.1:8:8"',
      [{ target: 9, published: 9, host_ip: "127.0.0.1" }, port("127.0.0.1", 8)],
      "",
    ],
  ])("%s", async (ports, expected, warning) => {
    const { exitCode, stdout, stderr } = await config({
      "compose.yml": `services: { web: { image: a, ports: [${ports}] } }`,
    });
    expect(exitCode).toBe(0);
    expect(parse(stdout)).toMatchObject({ services: { web: { ports: expected } } });
    expect(stderr).toContain(warning);
    expect(stderr === "").toBe(warning === "");
  });
});

describe("links", () => {
  test("turns a link alias into a network alias on shared networks", async () => {
    const services = `
  app: { image: a, links: [db, "db:postgres", "cache:redis"], networks: [back, front] }
  db: { image: a, networks: { back: , own: } }
  cache: { image: a, networks: { back: { aliases: [store] } } }
networks: { back: , front: , own: }`;
    expect(await printServices(services.trim())).toMatchObject({
      app: { networks: { back: null, front: null } },
      db: { networks: { back: { aliases: ["postgres"] }, own: null } },
      cache: { networks: { back: { aliases: ["store", "redis"] } } },
    });
  });
});

describe("reports the source location when it rejects a file", () => {
  const web = (lines: string) => `services:\n  web:\n    image: a\n    ${lines}\n`;
  const other = "\n  b:\n    image: a";

  test.each([
    [
      web("volumes: [/a, data:/b]"),
      '4:19 services.web.volumes[1]: undefined volume "data": declare it in the top-level volumes section',
    ],
    [
      web("networks: [back]"),
      '4:5 services.web.networks.back: undefined network "back": declare it in the top-level networks section',
    ],
    [
      web("secrets: [{ source: key }]"),
      '4:15 services.web.secrets[0]: undefined secret "key": declare it in the top-level secrets section',
    ],
    [
      web("configs: [a]"),
      '4:15 services.web.configs[0]: undefined config "a": declare it in the top-level configs section',
    ],
    ["services:\n  web:\n    command: a", "2:3 services.web.image: an image is required"],
    [
      web("restart: Always"),
      '4:5 services.web.restart: must be no, always, on-failure, on-failure:5 or unless-stopped, not "Always"',
    ],
    [
      web("network_mode: host\n    networks: [default]"),
      "4:5 services.web.network_mode: network_mode cannot be combined with networks",
    ],
    [
      web(`network_mode: "service:b"${other}`),
      '4:5 services.web.network_mode: "service:b" is not supported by services',
    ],
    [
      web('network_mode: "container:vpn"'),
      '4:5 services.web.network_mode: "container:vpn" is not supported by services',
    ],
    [web(`pid: "service:b"${other}`), '4:5 services.web.pid: "service:b" is not supported by services'],
    [web("environment: { <<: [1], A: b }"), "4:20 services.web.environment: << requires a mapping, not 1"],
    [
      `x-a: &a text\n${web("labels: { <<: *a }")}`,
      "5:15 services.web.labels: << requires a mapping, but a is the string",
    ],
    [
      web('ports: ["127.0.0.1:1:1", "10.0.0.1:2:2", "10.0.0.2:3:3"]'),
      "4:30 services.web.ports[1]: all ports of a service",
    ],
    [web('ports: ["80:80", "80:81"]'), "4:22 services.web.ports[1]: port 80/tcp is published twice"],
    [
      web("ports: [80]\n    deploy: { endpoint_mode: dnsrr }"),
      "4:13 services.web.ports[0]: ingress ports cannot be used with endpoint_mode: dnsrr",
    ],
    [
      web("deploy: { mode: global, replicas: 2 }"),
      "4:29 services.web.deploy.replicas: replicas cannot be used with mode: global",
    ],
    [
      web("deploy: { mode: global-job, update_config: { delay: 1s } }"),
      "4:33 services.web.deploy.update_config: not supported for jobs",
    ],
    [web("volumes: [/a, /a]"), "4:19 services.web.volumes[1]: duplicate mount target /a"],
    [web("secrets: [a]\nsecrets: { a: { file: no.txt } }"), "5:12 secrets.a: no.txt: no such file"],
    [web("links: [db]"), '4:5 services.web.links: undefined service "db"'],
    [
      web(`links: ["b:c"]${other}\n  c:\n    image: a`),
      '4:5 services.web.links: cannot use "c" as an alias for b: it already refers to c',
    ],
    [
      web("gpus: all\n    deploy: { resources: { reservations: { devices: [{ count: 2, capabilities: [gpu] }] } } }"),
      "4:5 services.web.gpus: conflicts with deploy",
    ],
    [web("memswap_limit: 1g"), "4:5 services.web.memswap_limit: requires mem_limit"],
    [
      web("networks: [a]\nnetworks: { a: { driver: weave } }"),
      '5:18 networks.a.driver: "weave" is not supported by services',
    ],
    ["services: { web: { image: My/Image } }", '1:20 services.web.image: ContainerSpec: "My/Image" is not a valid'],
    [
      web("deploy: { labels: { skein.on-lost: maybe } }"),
      '4:15 services.web.deploy.labels: label skein.on-lost: "maybe" is not',
    ],
    [web('hostname: "{{.Node.Nope}}"'), "4:5 services.web.hostname: expanding Hostname failed"],
    [
      web("deploy: { placement: { constraints: [node.role == a;b] } }"),
      "4:28 services.web.deploy.placement.constraints: value 'a;b'",
    ],
    ["services: { a.b: { image: a }, a-b: { image: a } }", '1:13 services.a.b: invalid name "x_a.b"'],
  ])("%j", async (text, message) => {
    const { exitCode, stdout, stderr } = await config({ "compose.yml": text });
    expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: "" });
    expect(stderr.trim().split("\n")).toEqual([expect.stringContaining(`compose.yml:${message}`)]);
  });

  test("attributes each error to the right file when files are merged", async () => {
    const files = {
      "compose.yml": "services: { web: { image: a } }",
      "compose.override.yml":
        "services:\n  web:\n    volumes: [data:/a]\n    extends: { file: base.yml, service: base }",
      "base.yml": "services:\n  base:\n    volumes:\n    - logs:/logs",
    };
    expect((await config(files)).stderr.split("\n").toSorted()).toEqual([
      "",
      'base.yml:4:7 services.base.volumes[0]: undefined volume "logs": declare it in the top-level volumes section',
      'compose.override.yml:3:15 services.web.volumes[0]: undefined volume "data": declare it in the top-level volumes section',
    ]);
  });
});

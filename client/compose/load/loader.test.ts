import { describe, expect, test } from "vitest";
import { getErrorMessage } from "../../../base/error.ts";
import { loadCompose } from "./loader.ts";

type LoadOptions = Partial<Parameters<typeof loadCompose>[0]>;

function load(texts: readonly string[], variables: Readonly<Record<string, string>> = {}, more: LoadOptions = {}) {
  return loadCompose({
    files: texts.map((text, index) => ({ name: index === 0 ? "compose.yml" : `over${index}.yml`, text })),
    directory: "/stack",
    variables,
    readText: (path) => `FILE=${path}\nFROM_FILE=1\n`,
    ...more,
  });
}

function problems(text: string, variables: Readonly<Record<string, string>> = {}): readonly string[] {
  try {
    load([text], variables);
    return [];
  } catch (error) {
    return getErrorMessage(error).split("\n");
  }
}

const web = (lines: string): string => `services:\n  web:\n    image: nginx\n${lines.replace(/^/gm, "    ")}\n`;

test("merges nested x-skein keys from several files into dotted names", () => {
  const base = web("x-skein: { restart: { max-delay: 2m, backoff: off }, on-lost: fence }\nx-other: [1]");
  const over = web("x-skein: { restart.max-delay: 1m, min-available: 2 }");
  const labels = { "restart.max-delay": "1m", "restart.backoff": "off", "on-lost": "fence", "min-available": "2" };
  expect(load([base, over]).compose.services?.["web"]).toEqual({ image: "nginx", "x-skein": labels });
});

describe("errors", () => {
  test.each([
    ["portz: []", "compose.yml:4:5 services.web.portz: unknown key (did you mean ports?)"],
    ["deploy:\n  replica: 2", "compose.yml:5:7 services.web.deploy.replica: unknown key (did you mean replicas?)"],
    ["command: 5", "compose.yml:4:5 services.web.command: must be a list, not 5"],
    ["hostname: 5", 'compose.yml:4:5 services.web.hostname: must be a string, not 5: quote it as "5"'],
    ["init: maybe", 'compose.yml:4:5 services.web.init: must be true or false, not the string "maybe"'],
    ["deploy: { replicas: many }", 'services.web.deploy.replicas: must be an integer, not the string "many"'],
    ["x-skein: [a]", "services.web.x-skein: must be a mapping such as {restart: {max-delay: 2m}}"],
    ["x-skein: { restart: { max-delay: [] } }", "x-skein.restart.max-delay: must be a string, a number or a mapping"],
    ["extends: base", 'compose.yml:4:5 services.web.extends: service "base" not found in compose.yml'],
    ["cpu_quota: 50000", "cpu_quota: not supported by services: use deploy.resources.limits.cpus"],
    [
      "mem_limit: 1g\ndeploy:\n  resources:\n    limits:\n      memory: 2g",
      "compose.yml:4:5 services.web.mem_limit: conflicts with deploy.resources.limits.memory at compose.yml:8:11: specify only one",
    ],
    ["env_file: [{ required: false }]", "compose.yml:4:16 services.web.env_file[0]: path is required"],
    [
      "cap_add: [!reset a]",
      "compose.yml:4:22 services.web.cap_add: !reset can only be used on the value of a key, not on a list item",
    ],
    [
      "deploy: { resources: { reservations: { devices: [{ capabilities: [tpu] }] } } }",
      "reservations.devices[0].capabilities: only the gpu capability is supported",
    ],
    ["gpus: some", 'services.web.gpus: must be all, not "some"'],
    ["labels: { id: 12345678901234567890 }", "labels.id: this number is too large to be represented exactly"],
    [
      "runtime: runsc",
      "services.web.runtime: not supported by services: all containers use the engine's default runtime",
    ],
    ["stop_grace_period: 10", "services.web.stop_grace_period: must be a duration, not 10: add a unit, as in 10s"],
    ["stop_grace_period: soon", 'services.web.stop_grace_period: invalid duration "soon"'],
    ['ports: ["x:80"]', 'services.web.ports[0]: invalid port "x" in x:80'],
    ['volumes: ["a:b:c:d"]', 'services.web.volumes[0]: invalid volume "a:b:c:d": too many colons'],
    ["volumes: [{ target: /x }]", "services.web.volumes[0]: type is required: volume, bind or tmpfs"],
    ["deploy: { resources: { limits: { memory: lots } } }", 'limits.memory: invalid size "lots"'],
    ["deploy: { update_config: { order: random } }", 'order: must be start-first or stop-first, not "random"'],
    ["ulimits: { nofile: { soft: 1 } }", "services.web.ulimits.nofile: both soft and hard are required"],
    [`hostname: \${NEEDED:?say it}`, "services.web.hostname: required variable NEEDED is missing a value: say it"],
    [`hostname: \${1X}`, "services.web.hostname: invalid variable in"],
  ])("%s", (lines, message) => {
    const found = problems(web(lines));
    expect(found).toHaveLength(1);
    expect(found[0]).toContain(message);
  });

  test("reports all errors in a file at once", () => {
    expect(problems(web("portz: []\ninit: maybe\nhostname: 5"))).toHaveLength(3);
  });

  test.each([
    ["services: [a]", "compose.yml:1:1 services: must be a mapping, not a list"],
    ["serwices: {}", "compose.yml:1:1 serwices: unknown key (did you mean services?)"],
    ["name: [x]", "compose.yml:1:1 name: must be a string, not a list"],
    ["a: b: c", "compose.yml:1:4 not valid YAML"],
    ["", "the file is empty"],
  ])("reports an error at the top level of the file: %s", (text, message) => {
    expect(problems(text)[0]).toContain(message);
  });
});

describe("stack name", () => {
  const hostname = (texts: readonly string[], stack?: string) =>
    load(texts, { SHOP: "shop" }, { stack }).compose.services?.["web"]?.hostname;
  const named = `name: "\${SHOP}-eu"\n${web(`hostname: "$COMPOSE_PROJECT_NAME"`)}`;

  test("is available as a variable and can itself contain variables", () => {
    expect(hostname([named])).toBe("shop-eu");
    expect(load([named], { SHOP: "shop" }).compose.name).toBe("shop-eu");
  });

  test("is taken from the last file unless the command line overrides it", () => {
    expect(hostname([named, "name: other"])).toBe("other");
    expect(hostname([named, "name: other"], "given")).toBe("given");
  });
});

test.each([
  [[], ["web"]],
  [["debug"], ["web", "shell"]],
  [
    ["test", "other"],
    ["web", "shell", "bench"],
  ],
  [["*"], ["web", "shell", "bench", "idle"]],
])("enables services according to the active profiles (profiles %j, services %j)", (profiles, names) => {
  const text = `services:
    web: { image: nginx }
    shell: { image: nginx, profiles: [debug, test] }
    bench: { image: nginx, profiles: [test] }
    idle: { image: nginx, profiles: [never] }`;
  const { compose, disabled } = load([text], {}, { profiles });
  expect(compose.services).toEqual(Object.fromEntries(names.map((name) => [name, { image: "nginx" }])));
  expect([...names, ...disabled].sort()).toEqual(["bench", "idle", "shell", "web"]);
});

describe("files referenced by a service", () => {
  const files: Readonly<Record<string, string>> = { "a.env": `A="1"\nB=a`, "b.env": "B=b", "l.env": `# x\nl="1"\nm=2` };
  const readText = (path: string) => files[path.replace("/stack/", "")];
  const service = (lines: string) => load([web(lines)], {}, { readText }).compose.services?.["web"];

  test("lets a later env_file override an earlier env_file", () => {
    const list = "[{ path: a.env, format: raw }, b.env, { path: no.env, required: false }]";
    expect(service(`env_file: ${list}`)?.environment).toEqual({ A: '"1"', B: "b" });
    expect(() => service("env_file: no.env")).toThrow("services.web.env_file: no.env: no such file");
    expect(() => service("env_file: [b.env, { path: no.env }]")).toThrow("web.env_file[1]: no.env: no such file");
  });

  test("rejects a quoted env_file value until the file chooses a format", () => {
    expect(() => service("env_file: a.env")).toThrow(
      /a.env: docker stack deploy keeps any quotes.* of A,.*x-env-file-format/,
    );
    expect(load([web("env_file: [{ path: a.env, format: raw }]")], {}, { readText }).warnings).toEqual([]);
  });

  test("prefers labels in the compose file to labels in a label_file", () => {
    expect(service("label_file: l.env\nlabels: [m=own]")?.labels).toEqual({ l: "1", m: "own" });
  });
});

describe("settings without effect", () => {
  test.each([
    ["depends_on: { db: { required: false, restart: true } }", "depends_on.restart"],
    ["network_mode: bridge", "network_mode: bridge"],
    ["annotations: { a: b }", "annotations"],
    ["pull_policy: never", "pull_policy: never"],
    ["security_opt: [apparmor=docker-default]", "security_opt: apparmor:docker-default"],
    ["networks: { default: { ipv4_address: 10.0.0.5 } }", "ipv4_address"],
  ])("notes %s", (lines, setting) => {
    expect(load([web(lines)])).toMatchObject({ warnings: [], notes: [expect.stringContaining(setting)] });
  });

  test.each([
    [web("security_opt: ['seccomp:own.json']"), "security_opt[0]: not supported by services"],
    [web("userns_mode: keep-id"), "userns_mode"],
    [web("volumes: ['/a:/a:RO']"), 'write "ro"'],
    [web('ports: ["81:81", "127.0.0.1:80:80"]'), "ports[1]: all ports of a service must be published on the same"],
    ["networks: { a: { external: true, internal: true } }", "networks.a.internal: an external network keeps"],
    ["networks: { a: { driver_opts: { com.docker.network.bridge.enable_icc: 'false' } } }", "cannot enforce"],
    ["volumes: { a: { driver_opts: { type: none, o: bind, device: ./pg } } }", "write the absolute path"],
  ])("rejects a setting that would be lost (case %#)", (file, message) => {
    expect(() => load([file])).toThrow(message);
  });

  test("reports no warnings for an ordinary file", () => {
    expect(load([web('ports: ["80:80"]')]).warnings).toEqual([]);
  });
});

describe("values", () => {
  const service = (lines: string, variables = {}) => load([web(lines)], variables).compose.services?.["web"];

  test("interpolates defaults, alternatives, nested variables and literal dollar signs", () => {
    const variables = { SET: "s", EMPTY: "" };
    const text = `$SET \${SET} \${SET:-d} \${EMPTY:-d} \${EMPTY-d} \${NO:-a \${SET} b} \${SET:+yes} \${NO+no} $$HOME`;
    expect(service(`hostname: "${text}"`, variables)?.hostname).toBe("s s s d  a s b yes  $HOME");
  });

  test("converts interpolated variables to numbers and booleans if the schema requires those types", () => {
    const read = service("init: $INIT\ndeploy: { replicas: $COUNT }", { INIT: "true", COUNT: "3" });
    expect(read).toMatchObject({ init: true, deploy: { replicas: 3 } });
  });

  test("prefers `environment` to `env_file`", () => {
    const read = service("env_file: some.env\nenvironment: { FROM_FILE: 2, SHELL: , NONE: }", { SHELL: "sh" });
    expect(read?.environment).toEqual({ FILE: "/stack/some.env", FROM_FILE: "2", SHELL: "sh", NONE: null });
  });

  test("parses file modes as octal in every notation", () => {
    const read = service(
      "secrets:\n- { source: a, mode: 0440 }\n- { source: b, mode: 0o440 }\n- { source: c, mode: '0440' }",
    );
    expect(read?.secrets?.map(({ mode }) => mode)).toEqual([288, 288, 288]);
  });

  test("maps shorthand keys such as `scale` to their `deploy` equivalents", () => {
    const short = 'scale: 3\ncpus: 0.50\nmem_limit: 1g\nmem_reservation: "64m"\npids_limit: 10\n';
    const limits = { cpus: "0.5", memory: 2 ** 30, pids: 10 };
    const deploy = { replicas: 3, resources: { limits, reservations: { memory: 2 ** 26 } } };
    expect(service(short)).toEqual({ image: "nginx", deploy });
    expect(service(`${short}deploy: { replicas: 3, resources: { limits: { cpus: "0.50" } } }`)?.deploy).toMatchObject({
      replicas: 3,
      resources: { limits: { ...limits, cpus: "0.50" } },
    });
    expect(service("pids_limit: -1")?.deploy?.resources?.limits?.pids).toBe(0);
  });

  test("does not parse a port mapping such as 22:22 as a number", () => {
    expect(service("ports:\n- 22:22")?.ports).toEqual([
      { mode: "ingress", target: 22, published: 22, protocol: "tcp" },
    ]);
  });

  test("makes bind mount sources absolute", () => {
    const read = service('volumes: ["./a:/a", "~/b:/b", "/c:/c", "named:/d"]', { HOME: "/home/me" });
    expect(read?.volumes?.map(({ source }) => source)).toEqual(["/stack/a", "/home/me/b", "/c", "named"]);
  });

  test("converts true and false to strings in key-value mappings", () => {
    const read = service("environment: { DEBUG: true, OLD: yes }\nlabels: { traefik.enable: false }");
    expect(read).toMatchObject({ environment: { DEBUG: "true", OLD: "yes" }, labels: { "traefik.enable": "false" } });
  });

  test("accepts x- keys anywhere", () => {
    const lines = "healthcheck: { x-a: 1, retries: 3 }\ndeploy: { x-b: 1, placement: { x-c: 1 } }";
    expect(service(lines)).toEqual({ image: "nginx", healthcheck: { retries: 3 }, deploy: { placement: {} } });
  });

  test("resolves merge keys and x- keys", () => {
    const text = "x-base: &base { image: nginx, x-note: 1 }\nservices: { web: { <<: *base, init: true } }";
    expect(load([text]).compose.services).toEqual({ web: { image: "nginx", init: true } });
  });
});

test("overrides scalar values with the later file's values, and merges list items by key", () => {
  const base = web('command: a\ndns: [1.1.1.1]\nports: ["80:80", "81:81"]\nenvironment: { A: 1, B: 2 }');
  const over = 'services: { web: { command: b, dns: [2.2.2.2], ports: ["80:90"], environment: { B: 3 } } }';
  expect(load([base, over]).compose.services?.["web"]).toEqual({
    image: "nginx",
    command: ["b"],
    dns: ["1.1.1.1", "2.2.2.2"],
    ports: [
      { mode: "ingress", target: 90, published: 80, protocol: "tcp" },
      { mode: "ingress", target: 81, published: 81, protocol: "tcp" },
    ],
    environment: { A: "1", B: "3" },
  });
});

describe("YAML tags in a later file", () => {
  const base = web(
    `mem_limit: 1g\nports: ["80:80"]\nenvironment: { A: 1, B: 2 }\nenv_file: a.env\ninit: true\nscale: 2\ndns: [1.1.1.1]`,
  );

  test("!override replaces a value and !reset removes it", () => {
    const over = `services: { web: { mem_limit: !reset null, ports: !override ["81:81"], environment: { A: !reset "" },
      env_file: !reset [], init: !override false, scale: !override 5, dns: !reset [] }, more: { image: a } }`;
    expect(load([base, over]).compose.services).toEqual({
      more: { image: "a" },
      web: {
        image: "nginx",
        ports: [{ mode: "ingress", target: 81, published: 81, protocol: "tcp" }],
        environment: { B: "2" },
        init: false,
        deploy: { replicas: 5, resources: { limits: {} } },
      },
    });
  });

  test.each([
    ["http: !override { host: b.test, port: 81 }", { "http.host": "b.test", "http.port": "81", canary: "1" }],
    ["http: !reset null", { canary: "1" }],
    ["http: !reset null, canary: { replicas: !reset null }", {}],
    [
      "http: { auth: !reset null, api: !reset null }",
      { "http.host": "a.test", "http.port": "80", "http.api2.host": "a.test", canary: "1" },
    ],
  ])("applies the tags within x-skein: %s", (over, keys) => {
    const http = "{ host: a.test, port: 80, auth: off, api: { host: a.test }, api2: { host: a.test } }";
    const files = [web(`x-skein: { http: ${http}, canary: { replicas: 1 } }`), web(`x-skein: { ${over} }`)];
    expect(load(files).compose.services?.["web"]?.["x-skein"]).toEqual(keys);
  });

  test("can remove a whole service or an inherited value", () => {
    const text = `services:
      base: { image: nginx, dns: [1.1.1.1], hostname: a }
      web: { extends: base, dns: !override [2.2.2.2], hostname: !reset null }`;
    const over = "services: { base: !reset null }";
    expect(load([text, over]).compose.services).toEqual({ web: { image: "nginx", dns: ["2.2.2.2"] } });
  });
});

test("lets a later file's `env_file` override an earlier file's `environment`", () => {
  const { compose } = load([web("environment: { FROM_FILE: own, B: 2 }"), web("env_file: a.env")]);
  expect(compose.services?.["web"]?.environment).toEqual({ FILE: "/stack/a.env", FROM_FILE: "1", B: "2" });
});

test("names the file that contains the error", () => {
  expect(() => load([web(""), "services: { web: { portz: [] } }"])).toThrow(/^over1.yml:1:20 services.web.portz/);
});

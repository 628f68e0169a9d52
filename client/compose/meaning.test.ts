import { describe, expect, test } from "vitest";
import { toServiceSpec } from "./convert/service-spec.ts";
import { checkStack } from "./convert/validate-stack.ts";
import { loadCompose } from "./load/loader.ts";
import { listTraefikHints } from "./traefik/hint.ts";

/* Fast tests of what a file means. test/compose/ compares the meaning with the real Docker Compose. */

type Strings = Readonly<Record<string, string>>;

function load(texts: string | readonly string[], variables: Strings = {}, others: Strings = {}) {
  const files = [texts].flat().map((text, index) => ({ name: `${index}.yml`, text }));
  const loaded = loadCompose({ files, directory: "/", variables, readText: (path) => others[path.slice(1)] });
  const plan = checkStack(loaded, "shop", () => "eA==");
  const { Labels, TaskTemplate } = toServiceSpec("shop", "web", loaded.compose, { secrets: [], configs: [] });
  return { ...loaded, plan, labels: Labels, task: TaskTemplate, container: TaskTemplate.ContainerSpec };
}

const web = (keys: string, rest = ""): string => `services:\n  web: { image: a, ${keys} }\n${rest}`;

test.each(['"no"', "no", "false"])("restart: %s never restarts", (value) => {
  expect(load(web(`restart: ${value}`)).task.RestartPolicy).toEqual({ Condition: "none" });
});

test("applies tmpfs options, and leaves the spec unchanged for the engine's defaults", () => {
  const { container, warnings } = load(web('tmpfs: ["/a:exec,uid=5,size=10%", "/b:rw,noexec,nosuid", "/c:fast"]'));
  expect(container.Mounts?.map(({ TmpfsOptions }) => TmpfsOptions)).toEqual([
    { Options: [["exec"], ["uid", "5"], ["size", "10%"]] },
    undefined,
    undefined,
  ]);
  expect(warnings).toEqual([expect.stringContaining('"fast" is ignored')]);
});

test("clears the image's entrypoint only if there is a command", () => {
  expect(load(web("entrypoint: [], command: sh")).container.Command).toEqual([""]);
  expect(load(web('entrypoint: ""')).warnings).toEqual([expect.stringContaining("also set command")]);
});

test.each(["secrets", "configs"])("rejects %s whose later file names an unset variable", (kind) => {
  const files = [
    web(`${kind}: [key]`, `${kind}: { key: { environment: LIVE } }`),
    `${kind}: { key: { environment: TEST } }`,
  ];
  expect(() => load(files, { LIVE: "production" })).toThrow("TEST");
  expect(load(files, { LIVE: "production", TEST: "test" }).compose[kind].key.value).toBe("test");
});

test("replaces a tmpfs, device or secret that a later file mounts on the same target", () => {
  const { compose } = load([
    web('tmpfs: /a, devices: ["/dev/a:/dev/x"], secrets: [one]', "secrets: { one: { file: a }, two: { file: a } }"),
    web('tmpfs: "/a:size=1k", devices: ["/dev/b:/dev/x:r"], secrets: [{ source: two, target: /run/secrets/one }]'),
  ]);
  expect(compose.services?.["web"]).toMatchObject({
    tmpfs: [{ tmpfs: { size: 1024 } }],
    devices: ["/dev/b:/dev/x:r"],
    secrets: [{ source: "two" }],
  });
});

test("accepts a network whose key has a dot", () => {
  const { task, plan } = load(web("networks: [a.b]", "networks: { a.b: { internal: true } }"));
  expect([task.Networks, plan.networks]).toMatchObject([
    [{ Target: "shop_a-b" }],
    [{ Name: "shop_a-b", Internal: true }],
  ]);
});

test("keeps the DNS name, dependents and source location of a service whose key has a dot", () => {
  const { compose, disabled } = load(
    web("depends_on: [a.b]", "  a.b: { image: a }\n  c.d: { image: a, profiles: [e] }"),
  );
  expect(compose.services).toMatchObject({
    web: { depends_on: { "a-b": {} } },
    "a-b": { networks: { default: { aliases: ["a.b"] } } },
  });
  expect(disabled).toEqual(["c-d"]);
  expect(() => load(web("", "  a.b: { image: a, cap_add: [x] }"))).toThrow("0.yml:3:20 services.a.b.cap_add");
});

test("reads env_file as Docker Compose does only if a file of the project asks for it", () => {
  const read = (...more: string[]) =>
    load([web("env_file: [a, b]"), ...more], { C: "c" }, { a: 'A="x" # y\nC', b: "B=$A" });
  expect(read("x-env-file-format: raw").container.Env).toEqual(['A="x" # y', "B=$A", "C=c"]);
  expect(() => read()).toThrow('add "x-env-file-format: compose"');
  expect(read("x-env-file-format: compose")).toMatchObject({ container: { Env: ["A=x", "B=x", "C=c"] }, warnings: [] });
  expect(() => read("x-env-file-format: docker")).toThrow("must be compose or raw");
});

describe("a service in an inactive profile", () => {
  const debug =
    "  debug: { image: $UNSET, profiles: [d], runtime: a, env_file: gone, expose: [1], secrets: [key] }\nsecrets: { key: { file: gone } }";

  test("causes no error or warning", () => {
    expect(load(web("", debug))).toMatchObject({ warnings: [], plan: { secrets: [] } });
  });

  test("is checked if an active service extends it", () => {
    expect(() => load(web("extends: debug, profiles: !reset []", debug))).toThrow("services.debug.runtime");
  });
});

describe("route options", () => {
  const route = (keys: string): string =>
    web(`x-skein: { http: { host: a.test, port: 80, ${keys} } }`, "secrets: { users: { environment: USERS } }");
  const openLabels = load(route(""), { USERS: "a:b" }).labels;

  test.each([
    ["auth", "secret:users"],
    ["allow", "10.0.0.0/8"],
    ["rate-limit", "1/s"],
    ["forward-auth", "sso/"],
  ])("%s is removed by off, but not by an empty or unset variable", (key, VALUE) => {
    const file = route(`${key}: $VALUE`);
    expect(load(file, { VALUE, USERS: "a:b" }).labels).toHaveProperty([`skein.http.${key}`]);
    const off = key === "rate-limit" ? {} : { [`skein.http.${key}`]: "off" };
    expect(load(file, { VALUE: "off", USERS: "a:b" }).labels).toEqual({ ...openLabels, ...off });
    for (const variables of [{}, { VALUE: "" }]) expect(() => load(file, variables)).toThrow('set it to "off"');
  });

  test("off in a later file removes forward-auth together with its headers", () => {
    expect(load([route("forward-auth: sso/, forward-auth-headers: A"), route("forward-auth: off")]).labels).toEqual({
      ...openLabels,
      "skein.http.forward-auth": "off",
    });
  });

  const loadForwardAuth = (target: string) => load(route(`forward-auth: ${target}`), { USERS: "a:b" });

  test.each(["sso/ping", "sso/api/health"])("rejects forward-auth: %s, which is a public endpoint", (target) => {
    expect(() => loadForwardAuth(target)).toThrow("leaves the route public");
  });

  test.each(["sso/api/authz/forward-auth", "ping/"])("accepts forward-auth: %s", (target) => {
    expect(loadForwardAuth(target).warnings).toEqual([]);
  });

  test("a missing secret is an error while a route uses it", () => {
    expect(() => load(route('auth: "secret:users", allow: off'))).toThrow("USERS is not set");
  });

  test("booleans have the same spellings as elsewhere", () => {
    const { labels } = load(route('sticky: "True", compress: no'), { USERS: "a:b" });
    expect(labels).toMatchObject({ "skein.http.sticky": "true", "skein.http.compress": "false" });
  });
});

describe("messages", () => {
  test("summarize harmless settings in one note", () => {
    expect(load(web('expose: [80], volumes: ["/a:/a:z"]', "  db: { image: a, expose: [1] }"))).toMatchObject({
      warnings: [],
      notes: ["these settings have no effect in a stack: SELinux relabeling (:z), expose"],
    });
  });

  test("report one cause once, with all its lines", () => {
    const { warnings } = load(web("user: $U, entrypoint: [], tmpfs: /a:x", "  db: { image: a$U, entrypoint: [] }"));
    expect(warnings.map((text) => text.endsWith("(also on line 3)"))).toEqual([true, false, true]);
  });

  test("list many unset variables in one warning", () => {
    expect(load(web("command: a $A $B $C $D, tmpfs: /a:x")).warnings).toEqual([
      expect.stringMatching(/"A" variable is not set.*applies to B, C, D/),
      expect.stringContaining("tmpfs"),
    ]);
  });

  test("explain how to escape a template", () => {
    expect(() => load(web("environment: ['A={{ .Name }}']"))).toThrow('write {{"{{"}}');
    expect(() => load(web(`environment: ['A={{"{{"}} .Name }}']`))).not.toThrow();
  });

  test("name the unset variable that makes a value invalid", () => {
    expect(() => load(web("scale: $COUNT"))).toThrow(/"COUNT" variable is not set.*\n.*must be an integer/);
  });

  test("reject a stray x-skein key, unless it holds an anchor", () => {
    for (const file of [web("deploy: { x-skein: {} }"), web("", "x-skein: { pull: always }")])
      expect(() => load(file)).toThrow("write x-skein directly under the service");
    expect(load(`x-skein: &shared { pull: always }\n${web("x-skein: *shared")}`).warnings).toEqual([]);
  });

  test.each([
    [web("container_name: db", "  db: { image: a }"), "also a name of service db"],
    [web("container_name: a", "networks: { default: { external: true } }"), "does not resolve on the external network"],
  ])("explain why a container_name will not resolve (case %#)", (file, text) => {
    const { warnings, notes } = load(file);
    expect([...warnings, ...notes]).toEqual([expect.stringContaining(text)]);
  });
});

describe("the Traefik hint", () => {
  const labels = (...items: string[]): string =>
    `labels: ${JSON.stringify(items.map((item) => `traefik.http.${item}`))}`;
  const getHint = (...settings: string[]): string | undefined => {
    const own = labels(
      "routers.a.rule=Host(`a.test`)",
      "routers.a.middlewares=m",
      ...settings.map((item) => `middlewares.m.${item}`),
    );
    const sso = `  sso: { image: a, expose: [9091, 53/udp], ${labels("routers.b.rule=Host(`b.test`)")} }`;
    return listTraefikHints("shop", load(web(own, sso)).compose)[0];
  };

  test("finds the authentication service by its exposed port, and accepts a response size limit", () => {
    const hint = getHint("forwardauth.address=http://sso:9091/check", "forwardauth.maxResponseBodySize=9");
    expect(hint).toContain("forward-auth: sso/check");
    expect(hint).not.toContain("maintenance");
  });

  test.each([
    [["Methods=*", "Headers=*"], "cookies"],
    [["Methods=GET", "Headers=*", "Credentials=true"], "every method"],
    [["Methods=*", "Headers=Accept", "Credentials=true"], "every request header"],
  ])("does not widen the CORS settings %j silently", (settings, addition) => {
    const hint = getHint(
      ...["OriginList=https://b.test", ...settings].map((item) => `headers.accessControlAllow${item}`),
    );
    expect(hint).toMatch(new RegExp(`${addition}\\n.*maintenance: true`, "s"));
  });
});

test.each(["noexec", "nosuid", "nodev"])("rejects the restriction %s of a mount, which would be ignored", (option) => {
  expect(() => load(web(`volumes: ["/srv:/srv:ro,${option}"]`))).toThrow(`Docker cannot apply "${option}"`);
});

import { beforeEach, describe, expect, test } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import type { Command } from "../../../../model/cluster/command.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import { asId } from "../../../../model/shared/id.ts";
import { nodeStatus } from "../../../plan/scenario/leader.ts";
import { passwordFile, RouteScenario, route } from "../../../plan/scenario/routes.ts";
import { serviceSpec } from "../../../plan/scenario/spec.ts";
import { apply } from "../../../store/state.ts";
import { summarizeRoutes } from "../api/summary.ts";

let scenario: RouteScenario;
beforeEach(() => {
  scenario = new RouteScenario();
});

const inStack = (stack: string): string => `skein.stack-name=${stack}`;
const getService = (name: string) => assertPresent(scenario.world.state.serviceByName(name), name);

function toSpec(name: string, options: string): ServiceSpec {
  const spec = serviceSpec(name, options.split(" ").filter(Boolean));
  const { "skein.stack-name": stack, ...labels } = spec.Labels;
  if (stack === undefined) return spec;
  return { ...spec, Labels: { ...labels, "com.docker.stack.namespace": stack, "com.docker.stack.image": "web" } };
}

/** Returns the warnings, or the status and message of the error. A rejected command must change nothing. */
function submit(command: Command): string {
  const {
    results: [result],
    changes,
  } = scenario.world.turn([command]);
  if (!(result instanceof SkeinError)) return ["ok", ...(result?.warnings ?? [])].join(": ");
  expect(changes).toEqual([]);
  return `${result.http} ${result.message}`;
}

const create = (name: string, options: string): string =>
  submit({ kind: "createService", spec: toSpec(name, options) });

function update(name: string, options: string, rollback = false): string {
  const { id, meta } = getService(name);
  return submit({
    kind: "updateService",
    id,
    version: meta.version,
    spec: toSpec(name, options),
    registryAuthFrom: "spec",
    rollback,
  });
}

describe("hosts", () => {
  test.each([
    [route("a.shop.test"), route("a.shop.test", "path=/other")],
    [route("a.shop.test"), route("*.shop.test")],
    [route("*.shop.test"), route("secret.shop.test")],
    [route("a.test", "redirect-from=www.test"), route("www.test", "path=/other")],
    [route("www.test"), route("a.test", "redirect-from=www.test")],
  ])("rejects a hostname that another stack already uses (first %s, then %s)", (first, second) => {
    expect(create("bank_web", `${inStack("bank")} ${first}`)).toBe("ok");
    for (const stack of [inStack("mall"), ""]) {
      const result = create("web", `${stack} ${second}`);
      expect(result).toMatch(/^400 .*label skein.http.* is in use/);
      expect(result).not.toContain("bank");
    }
    scenario.run("rm bank_web");
    expect(create("web", second)).toBe("ok");
  });

  test("accepts hosts that are not covered by another stack's wildcard", () => {
    create("bank_web", `${inStack("bank")} ${route("*.shop.test")}`);
    expect(create("web", route("shop.test,a.b.shop.test,*.b.shop.test"))).toBe("ok");
  });

  test("lets services share a host on different paths", () => {
    create("web", route("a.test", "path=/api"));
    expect(create("b", route("a.test", "path=/API"))).toMatch(/^400 .*already in use by service web/);
    expect(create("b", route("a.test", "tls=off"))).toMatch(/^400 .*tls=off here, but tls=auto in service web/);
    expect(create("b", route("a.test,*.test"))).toBe("ok");
  });

  test("lets services that share a host change their TLS setting one at a time", () => {
    create("a", route("a.test"));
    create("b", route("a.test", "path=/b"));
    expect(update("a", route("a.test", "tls=internal"))).toMatch(/^ok: .*tls=auto in service b/);
    expect(update("b", route("a.test", "path=/b", "tls=internal"))).toBe("ok");
    expect(update("b", "", true)).toMatch(/^ok: .*tls=internal in service a/);
    expect(update("b", route("a.test", "path=/c"))).toMatch(/^400 .*tls=internal in service a/);
  });

  test("checks the hosts again when a service moves to another stack", () => {
    create("a", route("a.test"));
    create("b", route("a.test", "path=/b"));
    expect(update("b", `${inStack("mall")} ${route("a.test", "path=/b")}`)).toMatch(/^400 .*is in use/);
  });

  test.each(["", inStack("bank")])(
    "rejects a rollback when another service now uses the host of the previous route (%s)",
    (stack) => {
      create("web", route("a.test"));
      update("web", route("b.test"));
      create("other", `${stack} ${route("a.test")}`);
      expect(update("web", "", true)).toMatch(/^400 .*in use/);
      expect(submit({ kind: "rollBackService", id: getService("web").id, revision: 1 })).toMatch(/^400 .*in use/);
    },
  );

  test.each(["", inStack("bank")])(
    "pauses an automatic rollback when another service now uses the host of the previous route (%s)",
    (stack) => {
      create("web", route("a.test"));
      scenario.run("work");
      update("web", `image=web:2 onfail=rollback order=start-first ${route("b.test")}`);
      create("other", `${stack} ${route("a.test")}`);
      const { id } = getService("web");
      scenario.fail(
        assertPresent(
          [...scenario.world.state.tasksOfService(id)].find(({ specVersion }) => specVersion === 2),
          "the new task",
        ),
      );
      expect(getService("web").updateStatus).toMatchObject({
        state: "paused",
        message: expect.stringMatching(/failed to roll back.*in use/),
      });
    },
  );

  test("lets a stack deploy swap the route hosts of two services", () => {
    scenario.run("network blue");
    const deployed = (host: string): string => `${inStack("shop")} network=blue ${route(host)}`;
    create("shop_a", deployed("a.test"));
    create("shop_b", deployed("b.test"));
    expect(update("shop_a", deployed("b.test"))).toMatch(/^ok: .*is also routed to service shop_b\. The older /);
    expect(scenario.run("scale shop_b 2")).not.toContain("routed");
    expect(update("shop_b", deployed("a.test"))).toBe("ok");
    expect(create("mall_a", `${inStack("mall")} network=blue ${route("a.test")}`)).toMatch(/^400 /);
  });
});

test.each(["job", "network=host", "network=none"])("rejects a route with %s", (option) => {
  expect(create("web", `${option} ${route("a.test")}`)).toMatch(/^400 .*HTTP routes/);
});

describe("ports 80 and 443", () => {
  test.each(["port=80:80", "port=443:80:host"])("does not allow %s together with a route", (port) => {
    expect(create("web", `${port} ${route("a.test")}`)).toMatch(/^400 .*reserved for HTTP routes/);
    create("web", route("a.test"));
    expect(create("traefik", port)).toMatch(/^400 .*reserved for HTTP routes/);
    scenario.run("rm web");
    expect(create("traefik", port)).toBe("ok");
    expect(create("web", route("a.test"))).toMatch(/^400 .*in use by service 'traefik'/);
  });

  test("lets a service switch between a published port and a route", () => {
    create("web", "port=80:3000");
    expect(update("web", route("a.test"))).toBe("ok");
    expect(update("web", "port=80:3000")).toBe("ok");
  });

  test("warns about nodes that cannot serve HTTP routes", () => {
    scenario.describe("w1", { listening: [443] });
    expect(create("a", route("a.test"))).toMatch(/^ok: a host process on w1 /);
    scenario.runAll(...["m1", "w1", "w2"].map((node) => `label ${node} skein.ingress=false`));
    expect(create("b", route("b.test"))).toMatch(/^ok: no node serves routes/);
  });
});

describe("secrets and configs", () => {
  test("rejects a missing or unsuitable secret", () => {
    expect(create("web", route("a.test", "auth=secret:users"))).toMatch(
      /^400 .*skein.http.auth: secret not found: users/,
    );
    scenario.createFile("createSecret", "users", passwordFile);
    expect(create("web", route("a.test", "tls=secret:users"))).toMatch(
      /^400 .*skein.http.tls: secret users must contain/,
    );
  });

  test("rejects removing a secret or config while a route uses it", () => {
    scenario.createFile("createSecret", "users", passwordFile);
    scenario.createFile("createConfig", "page", "<p>");
    create("web", route("a.test", "auth=secret:users", "maintenance=config:page"));
    const { state } = scenario.world;
    const removals: readonly Command[] = [
      ...[...state.secrets()].map(({ id }) => ({ kind: "removeSecret", id }) as const),
      ...[...state.configs()].map(({ id }) => ({ kind: "removeConfig", id }) as const),
    ];
    const inUse = expect.stringMatching(/^400 .*is in use by the following service: web/);
    expect(removals.map(submit)).toEqual([inUse, inUse]);
    update("web", route("a.test"));
    expect(removals.map(submit)).toEqual(["ok", "ok"]);
    expect(update("web", "", true)).toMatch(/^400 .*not found/);
  });
});

test("prefers nodes that the routing mesh can reach for tasks with HTTP routes", () => {
  scenario.describe("w1", { meshReach: "none" });
  create("plain", "replicas=4");
  create("web", `replicas=4 ${route("a.test")}`);
  const usesW1 = (name: string) =>
    [...scenario.world.state.tasksOfService(getService(name).id)].some(({ nodeId }) => nodeId === "w1");
  expect([usesW1("plain"), usesW1("web")]).toEqual([true, false]);
});

describe("limits of a stack", () => {
  /** Returns the options for routes with 100 hosts each. */
  const manyHosts = (domain: string, routes: number): string =>
    Array.from({ length: routes }, (_, index) => {
      const hosts = Array.from({ length: 100 }, (_, host) => `h${host}.r${index}.${domain}`);
      return `skein.http.r${index}.host=${hosts.join()} skein.http.r${index}.port=80`;
    }).join(" ");

  test("rejects more than 1,000 host names, counted over all services of the stack", () => {
    expect(create("a", `${inStack("big")} ${manyHosts("a.test", 6)}`)).toBe("ok");
    expect(create("b", `${inStack("big")} ${manyHosts("b.test", 4)}`)).toBe("ok");
    expect(create("c", `${inStack("big")} ${route("c.test")}`)).toMatch(
      /^400 .*stack big would have 1001 host names .* the limit is 1000; .*wildcard/,
    );
    expect(create("c", `${inStack("other")} ${route("c.test")}`)).toBe("ok");
    expect(update("b", `${inStack("big")} ${manyHosts("new.test", 4)}`)).toBe("ok");
    expect(create("alone", manyHosts("alone.test", 11))).toMatch(/^400 .*service alone would have 1100 host names/);
  });

  test("updates a stored service that exceeds the limit, unless the update adds host names", () => {
    create("old", route("old.test"));
    const { state, now } = scenario.world;
    const stored = getService("old");
    const row = { ...stored, spec: { ...stored.spec, Labels: toSpec("old", manyHosts("old.test", 20)).Labels } };
    apply(state, { index: state.index + 1, nowMs: now, changes: [{ table: "service", id: row.id, row }] });
    expect(update("old", `${manyHosts("old.test", 20)} replicas=2`)).toBe("ok");
    expect(update("old", manyHosts("old.test", 21))).toMatch(/^400 .*2100 host names/);
    expect(update("old", manyHosts("old.test", 15))).toBe("ok");
  });

  test("rejects more than 32 password secrets", () => {
    const results = Array.from({ length: 33 }, (_, index) => {
      scenario.createFile("createSecret", `users${index}`, passwordFile);
      return create(`s${index}`, `${inStack("big")} ${route(`s${index}.test`, `auth=secret:users${index}`)}`);
    });
    expect(results.filter((result) => result !== "ok")).toEqual([expect.stringContaining("33 password secrets")]);
  });
});

test("rejects forward-auth unless its service has an unprotected route for the path", () => {
  const create = (name: string, target: string): string =>
    scenario.run(`create ${name} ${route(`${name}.test`, `forward-auth=${target}`)}`);
  const error = /label skein.http.forward-auth: service \w+ does not exist, or has no route/;
  expect(create("web", "sso/oauth2/auth")).toMatch(error);
  scenario.run(`create sso ${route("sso.test", "path=/oauth2")}`);
  expect(create("web", "sso/oauth2x")).toMatch(error);
  expect(create("web", "web/")).toMatch(error);
  create("web", "sso/oauth2/auth");
  expect(getService("web").spec.Name).toBe("web");
  expect(create("other", "web/")).toMatch(error);
});

test("warns that a new restriction does not reach the proxy of a node that is down", () => {
  create("web", route("a.test"));
  scenario.world.observe(nodeStatus(asId<"node">("w1"), "down"));
  const restricted = route("a.test", "allow=10.0.0.0/8");
  expect(update("web", restricted)).toMatch(/^ok: label skein.http.allow does not apply yet .* reconnect w1,/);
  expect(update("web", `${restricted} skein.http.sticky=true`)).toBe("ok");
});

test("reports a route as degraded while an ingress node is down", () => {
  create("web", `constraint=node.hostname==m1 ${route("a.test", "tls=off")}`);
  scenario.run("work");
  scenario.world.observe(nodeStatus(asId<"node">("w1"), "down"));
  expect(summarizeRoutes(scenario.world.state, [getService("web")], scenario.world.now)).toMatchObject([
    { Status: "degraded", Problems: [expect.stringMatching(/earlier configuration: reconnect or unlock w1$/)] },
  ]);
});

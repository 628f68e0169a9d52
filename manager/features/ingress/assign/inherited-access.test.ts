import { beforeEach, expect, test } from "vitest";
import { assertPresent } from "../../../../base/assert.ts";
import { buildProxyState } from "../../../../ingress/assigned-state.ts";
import type { ProxyRoute } from "../../../../ingress/proxy-state.ts";
import { resolveRequest } from "../../../../ingress/resolve-request.ts";
import { asId } from "../../../../model/shared/id.ts";
import { Assigner } from "../../../assign/assigner.ts";
import { managerFeatures } from "../../../control/test/features.ts";
import { passwordFile, RouteScenario, route } from "../../../plan/scenario/routes.ts";
import { serviceSpec } from "../../../plan/scenario/spec.ts";
import { createDraft } from "../../../store/draft.ts";
import { keepOpenRoutes } from "../../../store/migration/open-routes.ts";
import { apply } from "../../../store/state.ts";
import { inspectUrl } from "../api/inspect.ts";

let scenario: RouteScenario;
let assigner: Assigner;
beforeEach(() => {
  scenario = new RouteScenario();
  assigner = new Assigner(
    () => scenario.world.state,
    managerFeatures,
    (error) => {
      throw error;
    },
  );
  scenario.world.onApplied = (changes) => void assigner.onCommit(changes);
  scenario.createFile("createSecret", "users", passwordFile);
});

const office = "allow=192.0.2.0/24";
const named = (name: string, host: string, ...keys: string[]): string =>
  route(host, ...keys).replaceAll("skein.http.", `skein.http.${name}.`);
const listNames = (): readonly string[] =>
  [...scenario.world.state.services()].flatMap(({ spec, removedAt }) => (removedAt === undefined ? [spec.Name] : []));

/** Returns the checks that a proxy applies to the URL, according to the incrementally updated assignments. */
function listChecks(url: string): readonly string[] {
  const { proxy } = assertPresent(assigner.getAssignments(asId("w1")), "assignments");
  const items = [...(proxy?.keys() ?? [])].map((key) => [key, assertPresent(proxy?.get(key), key).item] as const);
  const { hostname: host, pathname: path } = new URL(`https://${url}`);
  const { state } = buildProxyState(new Map(items), new Set());
  const served: ProxyRoute = assertPresent(
    resolveRequest(state, { scheme: "https", host, path, query: "" }).route,
    url,
  );
  return [
    ...(served.allow ?? []),
    ...(served.users?.length === 1 ? ["auth"] : []),
    ...(served.authTarget === undefined ? [] : ["forward-auth"]),
    ...(served.maintenancePage === undefined ? [] : ["maintenance"]),
  ];
}

test("inherits each restriction from the nearest route that sets it", () => {
  const routes = [
    route("a.test", office, "auth=secret:users"),
    named("reports", "a.test", "path=/reports", "timeout=2h"),
    named("hooks", "a.test", "path=/hooks", "auth=off"),
    named("mail", "a.test", "path=/Hooks/mail", "allow=10.0.0.0/8"),
  ];
  scenario.run(`create web ${routes.join(" ")}`);
  expect(listChecks("a.test/reports")).toEqual(["192.0.2.0/24", "auth"]);
  expect(listChecks("a.test/hooks")).toEqual(["192.0.2.0/24"]);
  expect(listChecks("a.test/hooks/mail")).toEqual(["10.0.0.0/8"]);
  expect(inspectUrl(scenario.world.state, "https://a.test/hooks", 0).Route?.Options).toEqual({ allow: "192.0.2.0/24" });
});

test("follows the changes of another service's route", () => {
  scenario.runAll(`create api ${route("a.test", "path=/api")}`, `create web ${route("a.test", office)}`);
  expect(listChecks("a.test/api")).toEqual(["192.0.2.0/24"]);
  scenario.run("update web skein.http.allow=192.0.2.1");
  expect(listChecks("a.test/api")).toEqual(["192.0.2.1"]);
});

test("inherits only on the hosts that are protected, including by a wildcard", () => {
  scenario.runAll(`create web ${route("*.a.test", office)}`, `create api ${route("b.test,x.a.test", "path=/api")}`);
  expect(listChecks("x.a.test/api")).toEqual(["192.0.2.0/24"]);
  expect(listChecks("b.test/api")).toEqual([]);
  expect(inspectUrl(scenario.world.state, "https://x.a.test/api", 0).Route?.Options).toHaveProperty("allow");
});

test("rejects an exact host that would bypass a protected path of the service's wildcard", () => {
  const create = (hosts: string, ...keys: string[]): string =>
    scenario.run(`create web ${route("*.a.test,x.a.test", ...keys)} ${named("admin", hosts, "path=/admin", office)}`);
  expect(create("*.a.test")).toContain("would not protect x.a.test/admin");
  create("*.a.test,x.a.test");
  expect(listChecks("x.a.test/admin")).toEqual(["192.0.2.0/24"]);
  scenario.run("rm web");
  create("*.a.test", "allow=off");
  expect([listChecks("x.a.test/admin"), listChecks("y.a.test/admin")]).toEqual([[], ["192.0.2.0/24"]]);
});

test("passes forward-auth on to every route except the sign-in pages", () => {
  scenario.runAll(
    `create sso ${route("a.test", "path=/oauth2")}`,
    `create web ${route("a.test", "forward-auth=sso/oauth2/auth")}`,
    `create api ${route("a.test", "path=/api")}`,
  );
  expect(listChecks("a.test/api")).toEqual(["forward-auth"]);
  expect(listChecks("a.test/oauth2")).toEqual([]);
});

test("closes the URLs of a removed service until no route could get their requests", () => {
  scenario.runAll(
    `create web ${route("a.test")}`,
    `create admin ${route("a.test", "path=/admin", office)}`,
    `create reports ${route("a.test", "path=/admin/reports")}`,
    "rm admin",
  );
  expect(["", "/admin", "/admin/reports"].map((path) => listChecks(`a.test${path}`).join())).toEqual([
    "",
    "maintenance",
    "maintenance",
  ]);
  scenario.run("rm web");
  expect(listChecks("a.test/admin/reports")).toEqual(["maintenance"]);
  scenario.run("rm reports");
  expect(listNames()).toEqual([]);
});

test("reopens the URLs of a removed service when the service is created again", () => {
  const create = `create admin ${route("a.test", "path=/admin", office)}`;
  scenario.runAll(`create web ${route("a.test")}`, create, "rm admin", create);
  expect(listNames()).toEqual(["web", "admin"]);
  expect(listChecks("a.test/admin")).toEqual(["192.0.2.0/24"]);
});

test("keeps a path of format 1 open, even after a deploy of its unchanged file, until it asks to inherit", () => {
  const hooks = route("a.test", "path=/hooks");
  scenario.runAll(`create web ${route("a.test", office)}`, `create hooks ${hooks}`);
  const { state, now, onApplied } = scenario.world;
  const draft = createDraft(state);
  keepOpenRoutes(draft, now);
  onApplied(apply(state, { index: state.index + 1, nowMs: now, changes: draft.changes() }));
  expect(listChecks("a.test/hooks")).toEqual([]);
  expect(listChecks("a.test")).toEqual(["192.0.2.0/24"]);
  const deploy = (options: string): void => {
    const { id, meta } = assertPresent(state.serviceByName("hooks"), "hooks");
    const spec = serviceSpec("hooks", options.split(" "));
    scenario.world.mustRun({
      kind: "updateService",
      id,
      version: meta.version,
      spec,
      registryAuthFrom: "spec",
      rollback: false,
    });
  };
  deploy(hooks);
  expect(listChecks("a.test/hooks")).toEqual([]);
  deploy(`${hooks} skein.http.allow=inherit`);
  expect(listChecks("a.test/hooks")).toEqual(["192.0.2.0/24"]);
  deploy(hooks);
  expect(listChecks("a.test/hooks")).toEqual(["192.0.2.0/24"]);
});

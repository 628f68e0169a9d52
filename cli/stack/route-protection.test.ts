import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { inspectUrl } from "../../manager/features/ingress/api/inspect.ts";
import { Cluster } from "../test/cluster.ts";
import { skein } from "../test/session.ts";

/* Deploys random compose files, and checks after every write which route the proxies select for each URL. */

let cluster: Cluster;
let directory: string;
beforeEach(async () => {
  cluster = await Cluster.start();
  cluster.enableProxy();
  directory = mkdtempSync(join(tmpdir(), "skein-protection-"));
});
afterEach(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

interface Route {
  readonly host: string;
  readonly path: string;
  readonly service: string;
  readonly isProtected: boolean;
}
type Pick = (count: number) => number;

const names = ["a", "b", "c"];
const paths = ["/", "/admin", "/admin/status"];
const urls = ["a.test", "b.test"].flatMap((host) => paths.map((path) => host + path));
const run = (...args: string[]) => skein(args, { host: cluster.host, directory });

function createPick(seed: number): Pick {
  let state = seed * 7919;
  return (count) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % count;
  };
}

function createRoutes(pick: Pick): readonly Route[] {
  return ["a.test", "*.test"]
    .flatMap((host) => paths.map((path) => ({ host, path, service: names[pick(3)] ?? "", isProtected: pick(2) === 0 })))
    .filter(({ host }) => pick(host === "a.test" ? 3 : 6) < 2);
}

function formatFile(routes: readonly Route[], version: number, pick: Pick): string {
  const present = names.filter((name) => name === "a" || routes.some(({ service }) => service === name));
  const services = present.map((name, index) => {
    const http = routes
      .filter(({ service }) => service === name)
      .map(({ host, path, isProtected }, number) => [
        `r${number}`,
        { host, path, port: 80, tls: "off", ...(isProtected && { allow: "10.0.0.0/8" }) },
      ]);
    const service = {
      image: `shop:${version}`,
      deploy: { update_config: { failure_action: "rollback" } },
      ...(pick(4) === 0 && { depends_on: present.slice(0, index) }),
      ...(pick(4) === 0 && { ports: [`${81 + names.indexOf(name)}:80`] }),
      ...(http.length > 0 && { "x-skein": { http: Object.fromEntries(http) } }),
    };
    return [name, service];
  });
  return JSON.stringify({ services: Object.fromEntries(pick(2) === 0 ? services : services.toReversed()) });
}

function isProtectedIn(routes: readonly Route[], url: string): boolean {
  const matches = (host: string) =>
    routes.filter((route) => route.host === host && url.slice("a.test".length).startsWith(route.path));
  const chain = [...matches("*.test"), ...matches(url.slice(0, "a.test".length))];
  // The last route serves the URL, and inherits from the routes that match its own path.
  const servingPath = chain.at(-1)?.path ?? "";
  return chain.some(({ path, isProtected }) => isProtected && servingPath.startsWith(path));
}

/** A route without tasks counts too, because its tasks can start at any moment. */
function listPublicUrls(): readonly string[] {
  return urls.filter((url) => {
    const { Route } = inspectUrl(cluster.world.state, `http://${url}`, cluster.world.now);
    return Route !== undefined && (Route.Options?.["allow"] ?? Route.Options?.["maintenance"]) === undefined;
  });
}

function failNewTask(name: string, version: number): void {
  for (const { id: taskId, nodeId, spec, serviceId } of [...cluster.world.state.tasks()]) {
    const isNew = spec.ContainerSpec.Image === `shop:${version}`;
    if (!isNew || nodeId === undefined || serviceId !== cluster.world.state.serviceByName(name)?.id) continue;
    cluster.world.observe({
      kind: "reports",
      nodeId,
      reports: [{ taskId, state: "rejected", timestamp: 0, message: "" }],
    });
  }
}

test.each([1, 2, 3, 4, 5, 6, 7, 8, 20, 21, 50])(
  "never makes a URL public that the deployed file protects (seed %i)",
  async (seed) => {
    const pick = createPick(seed);
    const history: string[] = [];
    const violations = new Set<string>();
    let guarded: readonly string[] = [];
    const check = (): void => {
      for (const url of listPublicUrls()) if (guarded.includes(url)) violations.add(`${url} after: ${history.at(-1)}`);
    };
    for (let version = 1; version <= 5; version += 1) {
      const routes = createRoutes(pick);
      const intended = urls.filter((url) => isProtectedIn(routes, url));
      const publicBefore = listPublicUrls();
      guarded = intended.filter((url) => !publicBefore.includes(url));
      writeFileSync(join(directory, "compose.yml"), formatFile(routes, version, pick));
      history.push(`deploy ${routes.map((route) => Object.values(route).join(" ")).join(", ")}`);
      cluster.pauseTasks();
      // An update can fail and roll back before the deploy has reached the next service.
      const failing = `shop_${names[pick(6)]}`;
      cluster.onChange(() => {
        check();
        failNewTask(failing, version);
        check();
      });
      const { exitCode, stdout, stderr } = await run(
        "stack",
        "deploy",
        "-d",
        "--resolve-image=never",
        "--prune",
        // Some files open a URL on purpose.
        "--yes",
        "shop",
      );
      history.push(`${stdout}${stderr}failing: ${failing}`);
      // A detached deploy also reports the injected failure if the revision has already ended.
      const causes = new RegExp(
        `failed to move the protected route|would not protect|service ${failing} did not converge`,
      );
      if (exitCode !== 0) expect(stderr).toMatch(causes);
      check();
      const name = `shop_${names[pick(3)]}`;
      const step = pick(3);
      if (exitCode === 0 && step === 0) {
        history.push(`fail ${name}`);
        failNewTask(name, version);
      }
      cluster.runTasks();
      // The managers close a URL that was public before when the revision reaches its service.
      // The last revision can also be the automatic rollback of this deploy.
      const latest = cluster.world.state.stack("shop")?.revisions.at(-1);
      if (latest?.state === "succeeded" && stdout.includes(`Deploying revision ${latest.number} `)) guarded = intended;
      check();
      if (exitCode === 0 && step === 1) {
        history.push(`roll back ${name}`);
        const before = guarded;
        guarded = [];
        const { stderr: warnings } = await run("service", "rollback", "-d", name);
        // A user may remove a service's own restriction in this way, but must get a warning.
        if (!warnings.includes("restricted access")) guarded = before;
        check();
      }
      expect([...violations], history.join("\n")).toEqual([]);
    }
  },
);

import { readFileSync, statSync } from "node:fs";
import { get } from "node:http";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parseLinks } from "../../../deploy/lab/gateway/test/links.ts";
import { getLabPaths } from "../../../deploy/lab/plan.ts";
import { attempt, run } from "../../../deploy/tools/command.ts";
import {
  docker,
  eventually,
  lab,
  nodeNames,
  root,
  runningContainers,
  splitLines,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

/** Returns the commands in a document's ```sh blocks, in order. */
function readShellCommands(path: string): string[] {
  const text = readFileSync(`${root}/${path}`, "utf8");
  return [...text.matchAll(/^```sh\n([\s\S]*?)^```/gm)].flatMap((match) => splitLines((match[1] ?? "").trim()));
}

/** Runs a command line in the project directory, as a user would. */
function runAsUser(line: string): Promise<{ code: number; stdout: string; stderr: string }> {
  return attempt(["sh", "-c", line], { directory: root });
}

/** The links and the dashboard session of a browser that was opened after the first `npm start`. */
let example: URL;
let dashboard: URL;
let session: string;

function redeem(link: URL): Promise<Response> {
  return fetch(new URL("/open", link), { method: "POST", body: link.hash.replace("#open=", "") });
}

function listNodes(token: string): Promise<Response> {
  return fetch(new URL("/api/nodes", dashboard), { headers: { authorization: `Bearer ${token}` } });
}

async function fetchExample(): Promise<string> {
  return (await fetch(example)).text();
}

beforeAll(async () => {
  ({ example, dashboard } = parseLinks((await runAsUser("npm run --silent lab -- links")).stdout));
  session = await (await redeem(dashboard)).text();
});

afterAll(async () => {
  await docker("m1", "stack", "rm", "counter");
  await eventually("the stack to be gone", async () => (await runningContainers()).length === 0);
});

describe("the quick start", () => {
  test("a second `npm start` keeps the cluster, the demo stack, the addresses and the dashboard session", async () => {
    await waitUntilHealthy();
    const before = (await runningContainers()).map(({ id }) => id).sort();
    expect(before).toHaveLength(9);
    const again = await runAsUser("npm start --silent");
    expect(again.code).toBe(0);
    for (const host of nodeNames) expect(again.stdout).toContain(`http://${lab.host(host).address}:8080`);
    expect(again.stdout).toContain(`export DOCKER_HOST=unix://${lab.host("m1").skeinSocket}`);
    expect(again.stdout).toContain("no internet access");
    expect((await runningContainers()).map(({ id }) => id).sort()).toEqual(before);
    const links = parseLinks(again.stdout);
    expect([links.example.href, links.dashboard.origin]).toEqual([example.href, dashboard.origin]);
    expect(await fetchExample()).toMatch(/^count: \d+$/m);
    expect(await (await listNodes(session)).json()).toHaveLength(5);
    expect((await redeem(links.dashboard)).status).toBe(200);
    // Temporary files must be in the lab's directory. Any files that a killed engine leaves behind are then removed
    // with the lab.
    const temporary = await lab.exec("m1", ["mktemp", "--dry-run"]);
    expect(temporary.stdout).toContain(lab.host("m1").stateDirectory);
  });

  test("serves the dashboard only on loopback, and only to browsers that have opened a link", async () => {
    expect(await (await fetch(dashboard)).text()).toMatch(/<script type="module"[^>]* src="\/assets\//);
    expect((await redeem(dashboard)).status).toBe(401);
    expect((await listNodes("guess")).status).toBe(401);
    const headers = { host: `other.example:${dashboard.port}` };
    const status = await new Promise((resolve, reject) =>
      get(dashboard, { headers }, (response) => resolve(response.resume().statusCode)).on("error", reject),
    );
    expect(status).toBe(421);
    for (const { port } of [example, dashboard]) {
      const { stdout } = await run(["ss", "--tcp", "--listening", "--numeric", "--no-header", `sport = :${port}`]);
      expect(splitLines(stdout.trim()).map((line) => line.split(/ +/)[3])).toEqual([`127.0.0.1:${port}`]);
    }
    expect(statSync(getLabPaths(lab.name).gatewaySocket).mode & 0o077).toBe(0);
  });

  test("runs every command in the README, and keeps both links working while m1 is off", async () => {
    const [list, page, kill, tasks, start, ...more] = readShellCommands("README.md");
    expect(more).toEqual([]);
    const nodes = await runAsUser(list ?? "");
    expect(nodes.stdout.match(/Ready/g)).toHaveLength(5);
    expect(nodes.stdout.match(/Leader/g)).toHaveLength(1);
    const first = await runAsUser(page ?? "");
    expect(first.stdout).toContain(`client: ${lab.host("client").address}`);
    const counts = [first, await runAsUser(page ?? "")].map(({ stdout }) =>
      Number(/^count: (\d+)$/m.exec(stdout)?.[1]),
    );
    expect(counts[1]).toBeGreaterThan(counts[0] ?? Number.NaN);
    expect((await runAsUser(kill ?? "")).code).toBe(0);
    await eventually("web tasks on other nodes", async () => {
      const { code, stdout } = await runAsUser(tasks ?? "");
      const running = splitLines(stdout.trim()).filter((line) => / Running +Running /.test(line));
      return code === 0 && running.length === 3 && running.every((line) => !line.includes(" m1 "));
    });
    await eventually("the example to respond", async () => /^count: \d+$/m.test(await fetchExample().catch(() => "")));
    await eventually("the dashboard to reach another manager", async () => (await listNodes(session)).ok);
    expect((await runAsUser(start ?? "")).code).toBe(0);
    await waitUntilHealthy();
    await waitForContainers("counter_agent", 5);
    await waitForContainers("counter_web", 3);
  });
});

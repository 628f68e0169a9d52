import { spawn } from "node:child_process";
import { existsSync, readFileSync, statSync, utimesSync } from "node:fs";
import { createInterface } from "node:readline";
import { afterAll, describe, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { attempt } from "../../../deploy/tools/command.ts";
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

/** Runs a `skein dashboard` command line, and returns the HTML of the link that it prints. */
async function fetchDashboard(line: string): Promise<string> {
  // Run the command in its own process group, so that it can be stopped. npm does not forward signals through its
  // shell.
  const child = spawn("sh", ["-c", line], { cwd: root, detached: true, stdio: ["ignore", "pipe", "inherit"] });
  for await (const output of createInterface(child.stdout)) {
    const link = /^The dashboard is at (\S+)/.exec(output)?.[1];
    if (link === undefined) continue;
    try {
      return await (await fetch(link)).text();
    } finally {
      process.kill(-assertPresent(child.pid, "the command's PID"));
    }
  }
  throw new Error(`${line} exited without printing a link`);
}

afterAll(async () => {
  await docker("m1", "stack", "rm", "counter");
  await eventually("the stack to be gone", async () => (await runningContainers()).length === 0);
});

describe("the quick start", () => {
  test("`npm start` creates a cluster with the demo stack", async () => {
    await waitUntilHealthy();
    const before = (await runningContainers()).map(({ id }) => id).sort();
    expect(before).toHaveLength(9);
    const again = await runAsUser("npm start --silent");
    expect(again.code).toBe(0);
    for (const host of nodeNames) expect(again.stdout).toContain(`http://${lab.host(host).address}:8080`);
    expect(again.stdout).toContain(`export DOCKER_HOST=unix://${lab.host("m1").skeinSocket}`);
    expect((await runningContainers()).map(({ id }) => id).sort()).toEqual(before);
    // Temporary files must be in the lab's directory. Any files that a killed engine leaves behind are then removed
    // with the lab.
    const temporary = await lab.exec("m1", ["mktemp", "--dry-run"]);
    expect(temporary.stdout).toContain(lab.host("m1").stateDirectory);
  });

  test("`npm start` prints a command that builds and serves the dashboard", async () => {
    const { stdout } = await runAsUser("npm start --silent");
    const command = assertPresent(/^Open the dashboard:\n +(.+)$/m.exec(stdout)?.[1], "the dashboard command");
    // Mark the build as outdated instead of removing it, because other suites are using the build at the same time.
    const builtPage = `${root}/dist/skein/web/index.html`;
    if (existsSync(builtPage)) utimesSync(builtPage, 0, 0);
    expect(await fetchDashboard(command)).toMatch(/<script type="module"[^>]* src="\/assets\//);
    expect(statSync(builtPage).mtimeMs).toBeGreaterThan(0);
  });

  test("runs every command in the README and gets the documented output", async () => {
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
      return code === 0 && running.length === 3 && running.every((line) => !line.includes(" w1 "));
    });
    expect((await runAsUser(start ?? "")).code).toBe(0);
    await waitUntilHealthy();
    await waitForContainers("counter_agent", 5);
    await waitForContainers("counter_web", 3);
  });

  test("`npm start` restores the same cluster after all processes are killed", async () => {
    const before = splitLines(await docker("m1", "node", "ls", "-q")).sort();
    await Promise.all(nodeNames.map((host) => lab.kill(host)));
    expect((await runAsUser("npm start --silent")).code).toBe(0);
    expect(splitLines(await docker("m1", "node", "ls", "-q")).sort()).toEqual(before);
    await waitForContainers("counter_web", 3);
  });
});

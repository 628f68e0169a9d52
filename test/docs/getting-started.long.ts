import { readFileSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { buildDemoImages } from "../../deploy/images/build.ts";
import { startDaemons } from "../../deploy/lab/daemons.ts";
import { Lab } from "../../deploy/lab/lab.ts";
import { labName } from "../e2e/harness/cluster.ts";
import { root, tutorialPage } from "./code-blocks.ts";

/* Follows the getting-started tutorial on three fresh lab hosts, and compares the output of each command with the page. */

const lab = new Lab(`${labName.slice(0, 5)}tut`);
const page = readFileSync(`${root}/${tutorialPage}`, "utf8");
/** A command with its prompt and output, or a comment that switches a host off or on. */
const stepPattern =
  /^(?<host>\w+)\$ (?<command>.*)\n(?<output>[\s\S]*?)(?=^\w+\$ |^```)|^<!-- lab: power (?<power>on|off) (?<target>\w+) -->/gm;
const tokenPlaceholder = "SWMTKN-1-…";
/** Read-only commands are repeated until the cluster has converged. */
const readOnlyCommand = /^curl |^skein \w+ (ls|ps) /;

beforeAll(async () => {
  await lab.down();
  const images = (await buildDemoImages(() => undefined)).filter(({ name }) => name.startsWith("busybox"));
  // With `agents: true`, the lab would also create the cluster, which is the tutorial's first step.
  await lab.up({ managers: 3, workers: 0, agents: false, images });
  await Promise.all(lab.nodes.map((host) => startDaemons(host, true)));
  const [, compose = ""] = /^```yaml\n([\s\S]*?)^```/m.exec(page) ?? [];
  writeFileSync(`${lab.host("m1").stateDirectory}/compose.yaml`, compose);
});
afterAll(() => lab.down());

async function runOnHost(host: string, command: string): Promise<string> {
  const { stateDirectory, skeinSocket } = lab.host(host);
  const script = `exec 2>&1; cd ${stateDirectory}; export DOCKER_HOST=unix://${skeinSocket}; ${command}`;
  const { code, stdout } = await lab.exec(host, ["sh", "-c", script]);
  return code === 0 ? stdout : `${stdout}exit code ${code}`;
}

/** Masks the values that differ between runs: tokens, IDs, times, versions, task placement and intermediate progress lines. */
function normalize(output: string): string {
  return output
    .replace(/^\w+: \d+\/\d+ running.*\n/gm, "")
    .replace(/SWMTKN-1-\S+/g, "TOKEN")
    .replace(/\b([a-z0-9]{25}|[a-z0-9]{12}(?= +hello_web\.))\b/g, "ID")
    .replace(/(\d+|Less than a|About a) (second|minute)s? ago/g, "TIME")
    .replace(/\d+\.\d+\.\d+\S* +(?=\d+\.\d+\.\d+$)/gm, "ENGINE ")
    .replace(/(busybox:latest +|version \d on )m\d/g, "$1NODE")
    .replace(/ +/g, " ")
    .replace(/ $/gm, "")
    .trim();
}

/** Returns the nodes that run the tutorial's tasks, sorted and without duplicates. */
async function listTaskNodes(): Promise<readonly string[]> {
  const nodes = await runOnHost("m1", "skein service ps --filter desired-state=running --format {{.Node}} hello_web");
  return [...new Set(nodes.trim().split("\n"))].sort();
}

test("every command of the tutorial prints the documented output", async () => {
  const steps = [...page.matchAll(stepPattern)].map(({ groups = {} }) => groups);
  expect(steps.length).toBeGreaterThan(15);
  let joinToken = "";
  let onlineNodes = ["m1", "m2", "m3"];
  for (const { host = "", command = "", output = "", power, target = "" } of steps) {
    if (power === "off") {
      await lab.kill(target);
      onlineNodes = onlineNodes.filter((node) => node !== target);
    } else if (power === "on") {
      await lab.start(target);
      await startDaemons(lab.host(target), true);
      onlineNodes = [...onlineNodes, target].sort();
    } else if (readOnlyCommand.test(`${command} `)) {
      const poll = async (): Promise<string> => normalize(await runOnHost(host, command));
      await expect.poll(poll, { message: command, timeout: 60_000, interval: 500 }).toBe(normalize(output));
    } else {
      // Do not resolve images, because the lab has no registry.
      const offline = command.replace("stack deploy", "$& --resolve-image never");
      const actual = await runOnHost(host, offline.replace(tokenPlaceholder, joinToken));
      expect(normalize(actual), command).toBe(normalize(output));
      joinToken = /SWMTKN-1-\S+/.exec(actual)?.[0] ?? joinToken;
    }
    // `normalize` masks the placement, so check it separately.
    if (/^skein service (ps|rebalance) /.test(command))
      await expect.poll(listTaskNodes, { timeout: 30_000 }).toEqual(onlineNodes);
  }
});

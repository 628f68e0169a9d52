import { readFileSync, writeFileSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { labName } from "../e2e/harness/cluster.ts";
import { debianPackage } from "../e2e/harness/debian-package.ts";
import { SshLab } from "../e2e/machines/ssh-lab.ts";
import { root, tutorialPage } from "./code-blocks.ts";

/* Follows the getting-started tutorial on three fresh lab hosts, and compares the output of each command with the page. */

const lab = new SshLab(`${labName.slice(0, 5)}tut`, { managers: 3, workers: 0 });
const page = readFileSync(`${root}/${tutorialPage}`, "utf8");
/**
 * Matches one tutorial step. A step is either a command with its prompt and output, or a comment that powers a host off
 * or on.
 */
const stepPattern =
  /^(?<host>\w+)\$ (?<command>.*)\n(?<output>[\s\S]*?)(?=^\w+\$ |^```)|^<!-- lab: power (?<power>on|off) (?<target>\w+) -->/gm;
/** Read-only commands are repeated until the cluster has converged. */
const readOnlyCommand = /^curl |^skein \w+ (ls|ps) /;

beforeAll(async () => {
  const file = `${root}/${await debianPackage()}`;
  await lab.start(() => "rm -rf /var/lib/apt/lists/*");
  await lab.loadImages(/^busybox/);
  await lab.sh("client", `mkdir dist && ln -s ${file} dist/`);
  const [, compose = ""] = /^```yaml\n([\s\S]*?)^```/m.exec(page) ?? [];
  writeFileSync(`${lab.home}/compose.yaml`, compose);
});
afterAll(() => lab.stop());

async function runOnHost(host: string, command: string): Promise<string> {
  const { code, stdout } = await lab.try(host, `exec 2>&1; ${command}`);
  return code === 0 ? stdout : `${stdout}exit code ${code}`;
}

/** Masks the values that differ between runs: IDs, times, versions, task placement and intermediate progress lines. */
function normalize(output: string): string {
  return output
    .replace(/^hello_web\.\d(?= failed)/gm, "TASK")
    .replace(/^hello_web\.\d\.\w{12}@m\d/gm, "TASK")
    .replace(/^(TASK +\|.*\n)\1+/gm, "$1") // The broken task may have been restarted.
    .replace(/^\w+: \d+\/\d+ running.*\n/gm, "")
    .replace(/^m\d(?=: (uploading|installing))/gm, "NODE")
    .replace(/^NODE: uploading.*\n/gm, "")
    .replace(/^warning: .*external DNS names.*\n/gm, "") // Remove the warning about external DNS names, which appears because the lab has no nameserver.
    .replace(/build [\da-f]{8}/g, "build ID")
    .replace(/\b([a-z0-9]{25}|[a-z0-9]{12}(?= +hello_web\.))\b/g, "ID")
    .replace(/(\d+|Less than a|About a) (second|minute)s? ago/gi, "TIME")
    .replace(/\d+\.\d+\.\d+\S* +(?=\d+\.\d+\.\d+$)/gm, "ENGINE ")
    .replace(/(busybox:latest +|version \d on )m\d/g, "$1NODE")
    .replace(/ +/g, " ")
    .replace(/ $/gm, "")
    .trim();
}

/** Returns the nodes that run the tutorial's tasks, sorted and without duplicates. */
async function listTaskNodes(): Promise<readonly string[]> {
  const nodes = await runOnHost(
    "client",
    "skein service ps --filter desired-state=running --format {{.Node}} hello_web",
  );
  return [...new Set(nodes.trim().split("\n"))].sort();
}

test("every command of the tutorial prints the documented output", async () => {
  const steps = [...page.matchAll(stepPattern)].map(({ groups = {} }) => groups);
  expect(steps.length).toBeGreaterThan(12);
  let onlineNodes = ["m1", "m2", "m3"];
  for (const { host = "", command = "", output = "", power, target = "" } of steps) {
    if (power === "off") {
      await lab.powerOff(target);
      onlineNodes = onlineNodes.filter((node) => node !== target);
    } else if (power === "on") {
      await lab.powerOn(target);
      onlineNodes = [...onlineNodes, target].sort();
    } else if (readOnlyCommand.test(`${command} `)) {
      const poll = async (): Promise<string> => normalize(await runOnHost(host, command));
      await expect.poll(poll, { message: command, timeout: 60_000, interval: 500 }).toBe(normalize(output));
    } else {
      // Do not resolve images, because the lab has no registry.
      const offline = command.replace("stack deploy", "$& --resolve-image never");
      const actual = await runOnHost(host, offline);
      const exitCode = output.includes("did not converge") ? "exit code 1" : "";
      expect(normalize(actual), command).toBe(normalize(output + exitCode));
    }
    // Check the task placement separately, because `normalize` masks it.
    if (/^skein service (ps|rebalance) /.test(command))
      await expect.poll(listTaskNodes, { timeout: 30_000 }).toEqual(onlineNodes);
  }
});

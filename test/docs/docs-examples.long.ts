import { mkdirSync } from "node:fs";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { buildDemoImages } from "../../deploy/images/build.ts";
import { Lab } from "../../deploy/lab/lab.ts";
import { eventually, labName } from "../e2e/harness/cluster.ts";
import { readCodeBlocks } from "./code-blocks.ts";
import { planBlock, retryFunction } from "./plan.ts";

/* Runs the documentation examples that need real Docker Engines. Every command runs inside a lab host, never directly on the test machine. */

const lab = new Lab(`${labName.slice(0, 5)}doc`);
const nodes = ["m1", "w1", "w2"] as const;
/** Returns the working directory, which all hosts share. It is removed together with the lab. */
const getWorkingDirectory = (): string => `${lab.host("m1").stateDirectory}/examples`;

function execute(line: string): ReturnType<Lab["exec"]> {
  const [, node = "m1", command = line] = /^on (\w+) (.*)$/.exec(line) ?? [];
  const script = [
    retryFunction,
    `cd ${getWorkingDirectory()}`,
    `export STATE=${lab.host(node).stateDirectory}/skein`,
    command,
  ];
  return lab.exec(node, ["sh", "-ec", script.join("\n")]);
}

beforeAll(async () => {
  await lab.down();
  const images = (await buildDemoImages(() => undefined)).filter(({ name }) => name.startsWith("busybox"));
  await lab.up({ managers: 1, workers: 2, agents: true, images });
  mkdirSync(getWorkingDirectory());
});
afterAll(() => lab.down());

// Clean up after each example, because several examples use the same object names.
afterEach(async () => {
  await execute("docker service ls -q | xargs -r docker service rm; docker rm -f standalone");
  await execute("docker secret ls -q | xargs -r docker secret rm");
  await eventually("all containers to be removed", async () => {
    const lists = await Promise.all(
      nodes.map((node) => execute(`on ${node} docker -H unix:///run/docker.sock ps -aq`)),
    );
    return lists.every(({ stdout }) => stdout === "");
  });
  await eventually("the networks to be removed", async () => {
    await execute("docker network rm --force lan backend secure");
    const lists = await Promise.all(
      nodes.map((node) => execute(`on ${node} docker -H unix:///run/docker.sock network ls`)),
    );
    return lists.every(({ stdout }) => !/ (lan|backend|secure) /.test(stdout));
  });
});

const examples = readCodeBlocks().flatMap((block) => {
  const plan = planBlock(block);
  return plan.kind === "lab" ? [{ location: block.location, script: plan.script }] : [];
});

test.each(examples)(
  "$location",
  async ({ script: { before, commands, after } }) => {
    for (const line of [...before, ...commands, ...after]) {
      const { code, stdout, stderr } = await execute(line);
      expect(code, `${line}\n${stdout}${stderr}`).toBe(0);
    }
  },
  180_000,
);

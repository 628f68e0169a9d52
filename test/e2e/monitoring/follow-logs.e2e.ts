import { spawn } from "node:child_process";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import {
  docker,
  environment,
  eventually,
  lab,
  leader,
  managerNames,
  nodeNames,
  removeAllServices,
  root,
  waitUntilHealthy,
} from "../harness/cluster.ts";

beforeAll(() => waitUntilHealthy());
afterAll(async () => {
  await Promise.all(nodeNames.map((host) => lab.heal(host)));
  await waitUntilHealthy();
  await removeAllServices();
});

interface Output {
  stdout: string;
  stderr: string;
  hasExited: boolean;
}

function follow(program: string, host: string): Output {
  const env = { ...process.env, ...environment(lab.host(host).skeinSocket) };
  const child = spawn(program, ["service", "logs", "--follow", "counting"], { env });
  const output = { stdout: "", stderr: "", hasExited: false };
  for (const stream of ["stdout", "stderr"] as const) {
    child[stream].setEncoding("utf8").on("data", (text: string) => {
      output[stream] += text;
    });
  }
  child.on("close", () => {
    output.hasExited = true;
  });
  onTestFinished(() => void child.kill());
  return output;
}

function extractNumbers(text: string, node: string): number[] {
  return [...text.matchAll(new RegExp(`@${node} +\\| (\\d+)\\n`, "g"))].map(([, number]) => Number(number));
}

test("streams every log line exactly once across network partitions", async () => {
  const script = "i=0; while :; do echo $i; echo $i >&2; i=$((i+1)); sleep 0.2; done";
  const placement = ["--mode=global", "--constraint=node.role==worker", "--stop-grace-period=0s"];
  await docker("m1", "service", "create", "--detach", "--name=counting", ...placement, "busybox", "sh", "-c", script);
  const first = await leader();
  const follower = assertPresent(
    managerNames.find((host) => host !== first),
    "a follower",
  );
  const outputs = [follow("docker", follower), follow(`${root}/bin/skein`, follower), follow("docker", first)];
  const allShow = (what: string, check: (output: Output) => boolean): Promise<boolean> =>
    eventually(what, async () => outputs.some(({ hasExited }) => hasExited) || outputs.every(check));
  const moreLines = (node: string): Promise<boolean> => {
    const count = Math.max(...outputs.map(({ stdout }) => extractNumbers(stdout, node).length));
    return allShow(`more lines from ${node}`, ({ stdout }) => extractNumbers(stdout, node).length > count + 5);
  };
  await Promise.all(["w1", "w2"].map(moreLines));

  await Promise.all([lab.cut("w2"), lab.cut(first)]);
  await allShow("a warning about the leader", ({ stderr }) => stderr.includes("lost the connection to the leader"));
  await lab.heal(first);
  await allShow("a warning about w2", ({ stderr }) => stderr.includes("node w2 is not available"));
  await moreLines("w1");
  await lab.heal("w2");
  await moreLines("w2");

  for (const { stdout, stderr, hasExited } of outputs) {
    expect(hasExited, stderr.slice(-500)).toBe(false);
    for (const numbers of ["w1", "w2"].flatMap((node) => [
      extractNumbers(stdout, node),
      extractNumbers(stderr, node),
    ])) {
      expect(numbers.length).toBeGreaterThan(10);
      expect(numbers).toEqual([...numbers.keys()]);
    }
  }
});

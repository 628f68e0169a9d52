import { afterAll, beforeAll, expect, it } from "vitest";
import { until } from "../../../deploy/tools/until.ts";
import { expectServices, isStep, log, redis, runLogged, sleep } from "./fault-checks.ts";
import { client, createService, SwarmLab } from "./swarm-lab.ts";

/*
 * Loses one host after another for good, until only m2 remains, and follows only the advice that the commands print.
 * Each test continues where the previous test has ended.
 */

const lab = new SwarmLab(process.env["SKEIN_LAB"] ?? "takeom", { managers: 3, workers: 1 });
const lostHosts = new Set<string>();
const onM2 = { placement: { constraints: ["node.hostname==m2"] } };
const networks = ["shared"];
const stack = {
  version: "3.8",
  services: {
    db: createService("redis:7", redis, { volumes: ["db:/data"], networks }, onM2),
    client: createService("redis:7", client, { volumes: ["log:/data"], networks }, onM2),
    web: createService("busybox", sleep, { networks }, { replicas: 4 }),
  },
  volumes: { db: {}, log: {} },
  networks: { shared: {} },
};

beforeAll(async () => {
  await lab.startSwarm("5s");
  await lab.sh("m1", "docker stack deploy --resolve-image never -c - app", JSON.stringify(stack));
  await expectRunning("Swarm");
});
afterAll(() => lab.stop());

function expectRunning(orchestrator: "Swarm" | "Skein"): Promise<void> {
  const expected = ["client", "db", "web", "web", "web", "web"].map((name) => `${orchestrator} app_${name}`);
  return expectServices(lab, expected, {
    hosts: lab.hosts.filter((host) => !lostHosts.has(host)),
    client: "m2",
    db: "m2",
  });
}

/** Cuts the host's power when the step begins. Presses Ctrl-C if the command prints advice and keeps waiting. */
async function runWithLoss(line: string, title: string, host: string): Promise<string> {
  let loss: Promise<void> | undefined;
  const { code, output } = await runLogged(lab, line, (text, kill) => {
    if (isStep(text, title)) loss = lab.powerOff(host);
    if (/^Waiting .*Swarm does not respond/.test(text)) kill("SIGINT");
  });
  await loss;
  lostHosts.add(host);
  expect(code, output).not.toBe(0);
  return output;
}

/** Runs the commands that the output recommends for the lost hosts. If one fails, the next output repeats the advice. */
async function followAdvice(output: string): Promise<void> {
  const pattern = /`((?:docker|skein) (?:node|swarm init) [^`]+|systemctl restart docker(?=` on m2))`/g;
  for (const line of new Set([...output.matchAll(pattern)].map(([, line = ""]) => line))) {
    if (line.includes(" node ") && !lostHosts.has(line.split(" ").at(-1) ?? "")) continue;
    const { code, stderr } = await lab.try("m2", line.replace("ADDRESS", lab.plan("m2").address));
    log(`m2# ${line}${code === 0 ? "" : `\n${stderr}`}`);
  }
}

/** Runs the command through m2 until it succeeds, and returns all its output. */
async function complete(command: string): Promise<string> {
  let outputs = "";
  await until({ what: `\`${command}\` to succeed`, timeoutMs: 300_000, everyMs: 2_000 }, async () => {
    const { code, output } = await runLogged(lab, `${command} bob@m2`);
    outputs += output;
    if (code !== 0) await followAdvice(output);
    return code === 0;
  });
  return outputs;
}

/** The fault is a race in Docker Engine, which about every second `--force-new-cluster` loses. */
async function stallSwarmNetworking(): Promise<void> {
  await until({ what: "the gossip port to stay closed", timeoutMs: 180_000, everyMs: 6_000 }, async () => {
    if ((await lab.sh("m2", "ss -Hltn 'sport = :7946'")) === "") return true;
    await lab.sh("m2", `docker swarm init --force-new-cluster --advertise-addr ${lab.plan("m2").address}`);
    return false;
  });
}

it("continues `start` through another manager after the loss of the manager that has the state file", async () => {
  expect(await runWithLoss("start bob@m1", "Starting the services", "m1")).toMatch(/specify another (Swarm )?manager/);
  const output = await complete("start");
  await expectRunning("Skein");
  await followAdvice(output.slice(output.indexOf("It has left the Swarm")));
  expect(await lab.sh("m2", "skein node ls")).not.toContain(" m1 ");
});

it("continues `back` after both clusters have lost quorum", async () => {
  await runWithLoss("back bob@m2", "Checking that the containers", "m3");
  expect(await complete("back")).toContain("--force-new-cluster");
  await expectRunning("Swarm");
});

it("continues with `start` when --force-new-cluster has stopped Swarm's networking during `back`", async () => {
  await complete("start");
  let recovery: Promise<unknown> | undefined;
  const { code, output } = await runLogged(lab, "back bob@m2", (text, kill) => {
    if (/^Waiting for the services to start.*systemctl restart docker/.test(text)) kill("SIGINT");
    if (!isStep(text, "Checking that the containers")) return;
    kill("SIGSTOP");
    recovery = stallSwarmNetworking().finally(() => kill("SIGCONT"));
  });
  await recovery;
  expect(code, output).not.toBe(0);
  await complete("start");
  await expectRunning("Skein");
});

it("completes `finish` without a node that is lost while Swarm is being removed", async () => {
  await runWithLoss("finish bob@m2", "Saving Swarm's state", "w1");
  const output = await complete("finish");
  expect(output).toContain(`Warning: failed to connect over SSH to bob@${lab.plan("w1").address}`);
  expect(output).toContain("run `docker swarm leave --force` on it");
  expect(await lab.sh("m2", "docker info --format '{{.Swarm.LocalNodeState}}'")).toBe("inactive");
  await expectRunning("Skein");
});

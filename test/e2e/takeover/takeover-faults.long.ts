import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { expectServices, isStep, redis, runLogged, sleep } from "./fault-checks.ts";
import { client, createService, SwarmLab } from "./swarm-lab.ts";

/*
 * Interrupts `start` and `back` at every step, and then follows only the advice that the commands print. The tests
 * share one lab, and each test first moves the services to where it needs them, so `-t NAME` can select any test.
 */

type Command = "start" | "back";

const lab = new SwarmLab(process.env["SKEIN_LAB"] ?? "takeof", { managers: 1, workers: 2 });
const orchestrators = { start: "Skein", back: "Swarm" } as const;
const services = ["app_api", "app_big", "app_client", "app_db", "app_inhouse", "app_worker", "app_worker"];
const skeinDocker = "docker -H unix:///run/skein/skein.sock";
const deploy = "stack deploy --resolve-image never -c /root/app.json app";
let lastCommand: Command | undefined = "back";

/**
 * `worker` could take the CPUs of `big`, `api` uses up its restart attempts before the first health check of `db`, and
 * only m1 has the image of `inhouse`.
 */
function createStack(nodeCpus: number): object {
  const on = (host: string) => ({ placement: { constraints: [`node.hostname==${host}`] } });
  const resources = { reservations: { cpus: `${(nodeCpus * 0.6).toFixed(1)}` } };
  const healthcheck = { test: ["CMD", "redis-cli", "ping"], interval: "12s" };
  const networks = ["shared"];
  return {
    version: "3.8",
    services: {
      db: createService("redis:7", redis, { volumes: ["db:/data"], networks, healthcheck }, on("w1")),
      client: createService("redis:7", client, { volumes: ["log:/data"], networks }, on("m1")),
      api: createService(
        "busybox",
        `echo ping | timeout 2 nc -w 1 db 6379 | grep -q PONG || exit 1; ${sleep}`,
        { networks },
        { ...on("m1"), restart_policy: { condition: "on-failure", delay: "1s", max_attempts: 1 } },
      ),
      big: createService("busybox", sleep, { volumes: ["big:/data"], networks }, { ...on("m1"), resources }),
      worker: createService("busybox", sleep, { networks }, { replicas: 2, resources }),
      inhouse: createService("localhost:1/inhouse", sleep, { networks }),
    },
    volumes: { db: {}, log: {}, big: {} },
    networks: { shared: { external: true } },
  };
}

// On a busy machine, a test with several interruptions exceeds the default timeout.
vi.setConfig({ testTimeout: 1_800_000 });

beforeAll(async () => {
  await lab.startSwarm("5s");
  const stack = createStack(Number(await lab.sh("m1", "docker info --format '{{.NCPU}}'")));
  await lab.sh("m1", "cat >/root/app.json", JSON.stringify(stack));
  await lab.sh("m1", "docker tag busybox localhost:1/inhouse && docker network create -d overlay --attachable shared");
  // Let `big` and `inhouse` find m1 before the workers are available.
  await lab.sh("m1", `for n in w1 w2; do docker node update --availability pause $n; done; docker ${deploy}`);
  await lab.sh("m1", "docker service scale --detach app_worker=0 && docker service scale app_big=1 app_inhouse=1");
  await lab.sh("m1", "for n in w1 w2; do docker node update --availability active $n; done");
  await lab.sh("m1", "docker service scale app_worker=2 app_db=1 && docker service update --force app_api");
  await expectRunning("back");
});
afterAll(() => lab.stop());

/** Checks that every service runs, that the database accepts writes, and that it has every acknowledged write. */
async function expectRunning(command: Command, hosts = lab.hosts): Promise<void> {
  // Without w2, the second replica of `worker` fits on no node.
  const expected = (hosts.includes("w2") ? services : services.slice(0, -1)).map(
    (name) => `${orchestrators[command]} ${name}`,
  );
  await expectServices(lab, expected, { hosts, client: "m1", db: "w1" });
  lastCommand = command;
}

async function run(line: string, onLine?: Parameters<SwarmLab["takeOver"]>[1]): ReturnType<SwarmLab["takeOver"]> {
  lastCommand = undefined;
  return await runLogged(lab, line, onLine);
}

async function moveTo(command: Command): Promise<string> {
  if (lastCommand === command) return "";
  const { code, output } = await run(`${command} bob@m1`);
  expect(code, output).toBe(0);
  await expectRunning(command);
  return output;
}

/** Returns the arguments of the `skein takeover` command that the output recommends last. */
function getAdvisedCommand(output: string): string {
  const advised = [...output.matchAll(/Run `skein takeover ([^`]+)`/g)].at(-1)?.[1];
  if (advised === undefined) throw new Error(`the output has no advice:\n${output}`);
  return advised;
}

async function interruptWithCtrlC(command: Command, titles: readonly string[]): Promise<void> {
  let line = `${command} bob@m1`;
  for (const title of titles) {
    const { code, output } = await run(line, (text, kill) => isStep(text, title) && kill("SIGINT"));
    // The terminal's signal also ends ssh, which the command may notice first.
    expect([130, 1], output).toContain(code);
    expect(output).toMatch(/services may be down|The services are running in/);
    line = getAdvisedCommand(output);
  }
  const { code, output } = await run(line);
  expect(code, output).toBe(0);
  await expectRunning(command);
}

/** Cuts the power of a node at each of the steps. w1 has the database and is repaired, whereas w2 is lost for good. */
async function interruptWithNodeLoss(command: Command, titles: readonly string[], host: "w1" | "w2"): Promise<void> {
  const remainingTitles = [...titles];
  let isLost = false;
  let action: Promise<unknown> = Promise.resolve();
  const followAdvice = (text: string): void => {
    const removal = new RegExp(`Bring ${host} back online. If it is permanently lost, run \`([^\`]+)\``).exec(
      text,
    )?.[1];
    if (!isLost || removal === undefined) return;
    isLost = false;
    action = action.then(() => (host === "w1" ? lab.powerOn(host) : lab.sh("m1", removal)));
  };
  let line = `${command} bob@m1`;
  for (let attempt = 1; ; attempt += 1) {
    const { code, output } = await run(line, (text) => {
      followAdvice(text);
      if (isLost || remainingTitles[0] === undefined || !isStep(text, remainingTitles[0])) return;
      remainingTitles.shift();
      isLost = true;
      action = action.then(() => lab.powerOff(host));
    });
    await action;
    // A node that fails during the last step may go unnoticed. The next command then reports it.
    if (code === 0 && !isLost) break;
    expect(attempt, output).toBeLessThan(6 * titles.length + 6);
    // Keep the direction if the command has failed before the switch began, or after it ended.
    if (code !== 0 && output.includes("is incomplete")) line = getAdvisedCommand(output);
  }
  expect(remainingTitles).toEqual([]);
  await expectRunning(command, host === "w1" ? lab.hosts : ["m1", "w1"]);
  if (host === "w1") return;
  // Replace the lost node for the next test.
  await lab.powerOn(host);
  await lab.sh(host, "docker swarm leave --force");
  await lab.joinSwarm(host);
  if (command === "back") await expectRunning(command);
}

const preparation = ["Installing Skein", "Creating the Skein cluster", "Copying networks", "Checking the network"];
const switchSteps = [
  "Stopping the services",
  "Checking that the containers",
  "Starting the services",
  "Removing the temporary",
];
const cases = switchSteps.flatMap((title, index) => [
  { command: "start", source: "back", step: index + 5, title, host: index % 2 === 0 ? "w2" : "w1" } as const,
  { command: "back", source: "start", step: index + 1, title, host: index % 2 === 0 ? "w1" : "w2" } as const,
]);

describe("Ctrl-C during the preparation", () => {
  it("start, steps 1 to 4", async () => {
    await moveTo("back");
    await interruptWithCtrlC("start", preparation);
  });
});

describe("after a takeover", () => {
  it("restarts no task on the first deploy, and connects a standalone container", async () => {
    await moveTo("start");
    const listTasks = () => lab.sh("m1", "skein stack ps --quiet app | sort");
    const before = await listTasks();
    await lab.sh("m1", `skein ${deploy} && ${skeinDocker} ${deploy}`);
    expect(await listTasks()).toBe(before);
    const engineName = await lab.sh("w1", "docker network ls --format '{{.Name}}' | grep ^shared_");
    for (const [host, network] of [
      ["m1", "shared"],
      ["w1", "shared"],
      ["w1", engineName],
    ] as const)
      expect(
        await lab.sh(host, `timeout 60 ${skeinDocker} run --rm --network ${network} redis:7 redis-cli -h db ping`),
      ).toBe("PONG");
  });

  it("returns to Swarm without the state file, and recreates a service that was removed from Swarm", async () => {
    await moveTo("start");
    await lab.sh("m1", "rm /var/lib/skein-takeover/state.json && docker service rm app_big");
    expect(await moveTo("back")).toContain("Recreated service app_big");
  });

  it.each(cases.slice(0, 2))("$command restarts a service that has reached its restart limit", async (test) => {
    await moveTo(test.source);
    // On a slow machine, `api` may start after `db`, so kill its containers until the command reacts.
    const killApi = "docker ps --quiet --filter name=app_api | xargs -r docker kill";
    const actions: Promise<unknown>[] = [];
    await lab.sh("m1", "rm -f /root/restarted");
    const { code, output } = await run(`${test.command} bob@m1`, (text) => {
      if (isStep(text, "Checking that"))
        actions.push(lab.try("m1", `until [ -e /root/restarted ]; do ${killApi}; sleep 0.5; done`));
      if (text.includes("Restarting service app_api")) actions.push(lab.sh("m1", "touch /root/restarted"));
    });
    await Promise.all([...actions, lab.sh("m1", "touch /root/restarted")]);
    expect({ code, output }).toEqual({ code: 0, output: expect.stringContaining("Restarting service app_api") });
    await expectRunning(test.command);
  });
});

describe("node loss", () => {
  it.each(cases)("$command, step $step", async ({ command, source, title, host }) => {
    await moveTo(source);
    await interruptWithNodeLoss(command, [title], host);
  });

  it("start, steps 1 to 4", async () => {
    await moveTo("back");
    await interruptWithNodeLoss("start", preparation, "w1");
  });
});

describe("Ctrl-C", () => {
  it.each(cases)("$command, step $step", async ({ command, source, title }) => {
    await moveTo(source);
    await interruptWithCtrlC(command, [title]);
  });
});

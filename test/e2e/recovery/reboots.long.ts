import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  docker,
  engine,
  eventually,
  fetchFromClient,
  lab,
  measureSeconds,
  skein,
  splitLines,
} from "../harness/cluster.ts";
import { interruptions, stopEngine } from "../harness/reboot.ts";
import { startSmallLab } from "../harness/small-lab.ts";

/* Reboots hosts and restarts their engines, with one node and with two. Each test continues the previous one. */

/** Exits with 0 on SIGTERM, like nginx, Redis and PostgreSQL. */
const serve = 'trap "exit 0" TERM; httpd -h /tmp; until [ -e /quit ]; do sleep 0.1; done; exit $(cat /quit)';

async function create(name: string, options: string, script = serve): Promise<void> {
  const flags = `service create -d --no-resolve-image --stop-grace-period 2s --name ${name} ${options}`;
  await docker("m1", ...flags.split(" "), "busybox", "sh", "-c", script);
}

const listStates = async (name: string): Promise<string[]> =>
  splitLines(await docker("m1", "service", "ps", name, "--format", "{{.CurrentState}}")).map((state) =>
    state.replace(/ .*/, ""),
  );
const untilStates = (name: string, ...states: readonly string[]) =>
  eventually(`${name} to be ${states}`, async () => `${await listStates(name).catch(() => [])}` === `${states}`);
const findRunning = (host: string, name: string): Promise<string> => engine(host, "ps", "-q", "-f", `name=^${name}\\.`);
const untilRunning = (host: string, name: string): Promise<string> =>
  eventually(`${name} to run on ${host}`, async () => (await findRunning(host, name)) || undefined);
const untilReady = (name: string) =>
  eventually(`${name} to be ready`, async () => {
    return (await docker("m1", "service", "ls", "-f", `name=${name}`, "--format", "{{.Replicas}}")) === "1/1";
  });
const quit = async (name: string, code: number) =>
  await engine("m1", "exec", await findRunning("m1", name), "sh", "-c", `echo ${code} >/code; mv /code /quit`);

afterAll(() => lab.down());

describe("one node", () => {
  const limited = "--restart-condition on-failure --restart-max-attempts 3";
  const untilServed = () =>
    eventually("the page", async () => (await fetchFromClient(`http://${lab.host("m1").address}:8001/`)) === "ok\n");
  let containers: readonly string[];
  const listContainers = () => Promise.all(["web", "db"].map((name) => untilRunning("m1", name)));

  beforeAll(async () => {
    await startSmallLab(lab, 1, 0);
    await docker("m1", "network", "create", "-d", "overlay", "back");
    await docker("m1", "secret", "create", "key", import.meta.filename);
    await docker("m1", "config", "create", "settings", import.meta.filename);
    await create("db", `${limited} --network back --mount src=db,dst=/tmp`, `echo ok >/tmp/index.html; ${serve}`);
    const health = "--health-cmd ls</tmp/index.html --health-interval 20s";
    const fetch =
      "rm -f /tmp/index.html; cmp /run/secrets/key /settings || exit; until wget -qO /page db; do sleep 0.2; done";
    await create(
      "web",
      `${limited} ${health} -p 8001:80 --network back --secret key --config settings`,
      `${fetch}; cp /page /tmp/index.html; ${serve}`,
    );
    await create("once", "--restart-condition none");
    await untilServed();
    containers = await listContainers();
  });

  test.each(Object.entries(interruptions))("starts the same containers after %s", async (name, interrupt) => {
    await interrupt("m1");
    await lab.start("m1");
    console.log(`serves after ${name}: ${await measureSeconds(untilServed)} s after the daemons`);
    expect(await listContainers()).toEqual(containers);
    for (const service of ["web", "db"]) expect(await listStates(service)).toEqual(["Running"]);
    await untilStates("once", "Failed");
  });

  test("has all attempts left for a crash", async () => {
    await quit("db", 1);
    await untilStates("db", "Running", "Failed");
    // A crash right after a resume needs no attempt, so only the second crash proves that attempts are left.
    await quit("db", 1);
    await untilStates("db", "Running", "Failed", "Failed");
  });

  test("replaces a container that refuses to start because of its stale PID file, without using an attempt", async () => {
    await create("pid", "--restart-max-attempts 1", `[ ! -e /pid ] || exit 1; touch /pid; ${serve}`);
    await untilStates("pid", "Running");
    for (const failed of [["Failed"], ["Failed", "Failed"]]) {
      await stopEngine("m1");
      await lab.start("m1");
      await untilStates("pid", "Running", ...failed);
    }
  });

  test("does not start a task that exited or was stopped just before a reboot", async () => {
    for (const name of ["done", "stopped"]) await create(name, "--restart-condition on-failure");
    for (const name of ["done", "stopped"]) await untilStates(name, "Running");
    const done = await findRunning("m1", "done");
    await engine("m1", "stop", await findRunning("m1", "stopped"));
    await quit("done", 0);
    await engine("m1", "wait", done);
    await untilStates("done", "Complete");
    await interruptions["a clean reboot"]("m1");
    await lab.start("m1");
    await untilServed();
    for (const name of ["done", "stopped"]) expect(await listStates(name)).toEqual(["Complete"]);
  });

  test("runs an interrupted job again, without using an attempt", async () => {
    await create("job", "--mode replicated-job --restart-max-attempts 1");
    await untilStates("job", "Running");
    await interruptions["a clean reboot"]("m1");
    await lab.start("m1");
    await untilStates("job", "Running", "Failed");
    await stopEngine("m1");
    await lab.start("m1");
    await untilStates("job", "Running", "Failed", "Failed");
    await quit("job", 0);
    await untilStates("job", "Complete", "Failed", "Failed");
  });
});

describe("two nodes", () => {
  beforeAll(async () => {
    await startSmallLab(lab, 1, 1);
    await docker("m1", "node", "update", "--availability", "pause", "m1");
    await create("shared", "--mount type=bind,src=/tmp,dst=/shared");
    await create("pinned", "--constraint node.role==worker --mount type=bind,src=/tmp,dst=/shared");
    await create("db", "--mount src=db,dst=/tmp", `echo ok >/tmp/index.html; ${serve}`);
    for (const name of ["shared", "pinned", "db"]) await untilStates(name, "Running");
    await docker("m1", "node", "update", "--availability", "active", "m1");
  });

  test("starts the same containers after a long reboot, except for a task that was replaced", async () => {
    const [shared = "", ...staying] = await Promise.all(
      ["shared", "pinned", "db"].map((name) => findRunning("w1", name)),
    );
    const getStartTime = () => engine("w1", "inspect", "-f", "{{.State.StartedAt}}", shared);
    const startedAt = await getStartTime();
    await interruptions["a clean reboot"]("w1");
    await untilRunning("m1", "shared");
    await lab.start("w1");
    await untilStates("shared", "Running", "Failed");
    for (const name of ["pinned", "db"]) await untilReady(name);
    expect(await Promise.all(["pinned", "db"].map((name) => findRunning("w1", name)))).toEqual(staying);
    expect(await getStartTime()).toBe(startedAt);
  });
});

describe("a manager without a vote while the leader is off", () => {
  const untilServed = () =>
    eventually("the page over HTTPS", async () => {
      const target = `shop.test:443:${lab.host("w1").address}`;
      const curl = ["curl", "-fsk", "--max-time", "3", "--noproxy", "*", "--resolve", target, "https://shop.test/"];
      return (await lab.exec("client", curl)).stdout === "ok\n";
    });
  let fenced: string;

  beforeAll(async () => {
    await startSmallLab(lab, 1, 1);
    await docker("m1", "node", "update", "--label-add", "skein.voter=false", "--role", "manager", "w1");
    await eventually("w1 to have no vote", async () =>
      (await skein("m1", "node", "ls")).includes("Reachable (no vote)"),
    );
    await docker("m1", "network", "create", "-d", "overlay", "back");
    await docker("m1", "secret", "create", "key", import.meta.filename);
    const common = "--constraint node.hostname==w1 --network back --secret key";
    const route = "--label skein.http.host=shop.test --label skein.http.port=80 --label skein.http.tls=internal";
    const readSecret = "rm -f /tmp/index.html; test -s /run/secrets/key || exit";
    await create("db", `${common} --mount src=db,dst=/tmp`, `${readSecret}; echo ok >/tmp/index.html; ${serve}`);
    await create(
      "web",
      `${common} ${route}`,
      `${readSecret}; until wget -qO /tmp/index.html db; do sleep 0.2; done; ${serve}`,
    );
    await create("fenced", `${common} --label skein.on-lost=fence`, `${readSecret}; ${serve}`);
    fenced = await untilRunning("w1", "fenced");
    await untilServed();
    // The worker saves its state shortly after each change, and at the latest when it stops.
    await lab.stopAgent("w1");
    await lab.start("w1");
    await untilServed();
    await lab.kill("m1");
  });

  test.each(["a clean reboot", "a power cut"] as const)(
    "serves HTTPS from tasks with secrets after %s",
    async (name) => {
      await interruptions[name]("w1");
      await lab.start("w1");
      await untilServed();
      expect(await findRunning("w1", "fenced")).toBe("");
    },
  );

  test("lets an operator start a task that may have been replaced", async () => {
    await eventually("docker start to work", async () => (await engine("w1", "start", fenced).catch(() => "")) !== "");
    expect(await engine("w1", "exec", fenced, "head", "-c", "6", "/run/secrets/key")).toBe("import");
  });
});

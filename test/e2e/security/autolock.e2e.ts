import { afterAll, beforeAll, expect, test } from "vitest";
import { attempt } from "../../../deploy/tools/command.ts";
import {
  composeFile,
  docker,
  dockerTry,
  engine,
  eventually,
  isLocked,
  lab,
  managerNames,
  nodeNames,
  removeAllServices,
  runningContainers,
  skein,
  sleeper,
  startLoad,
  unlock,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";
import { allowSlowRestarts } from "../harness/restarts.ts";

/* Tests autolock with the stock docker CLI and a service under load. */

beforeAll(async () => {
  await waitUntilHealthy();
  await skein("m1", "stack", "deploy", "-c", composeFile, "counter");
  await waitForContainers("counter_web", 3);
});
afterAll(async () => {
  await docker("m1", "swarm", "update", "--autolock=false");
  await eventually("open disks", async () => managerNames.every((host) => !isLocked(host)));
  await docker("m1", "stack", "rm", "counter");
  await removeAllServices();
});

const getNodeState = (host: string): Promise<string> => docker(host, "info", "--format", "{{.Swarm.LocalNodeState}}");

const isDisconnected = async (host: string, via: string): Promise<boolean> =>
  (await docker(via, "node", "ls", "--filter", `name=${host}`, "--format", "{{.Status}}")) === "Disconnected";

/** Kills the manager's skeind and starts it again. */
async function restartManager(host: string, whileDown: () => Promise<void> = () => Promise.resolve()): Promise<void> {
  await lab.killAgent(host);
  await whileDown();
  await lab.start(host);
  expect(await getNodeState(host)).toBe("locked");
}

test("removes task data from a manager's disk when autolock is enabled", async () => {
  const [host] = managerNames;
  const texts = ["the greeting of the day", "the launch codes"];
  const onDisk = async (): Promise<readonly string[]> => {
    const directory = `${lab.host(host).stateDirectory}/skein`;
    const found = await Promise.all(texts.map((text) => attempt(["grep", "-rqF", text, directory])));
    return texts.filter((_, at) => found[at]?.code === 0);
  };
  await lab.exec(host, ["docker", "config", "create", "greeting", "-"], texts[0]);
  await lab.exec(host, ["docker", "secret", "create", "codes", "-"], texts[1]);
  const uses = ["--config", "greeting", "--secret", "codes", "--constraint", `node.hostname==${host}`];
  const create = async (name: string): Promise<string> => {
    await docker(host, "service", "create", "--detach", "--name", name, ...uses, ...sleeper);
    const [container] = await waitForContainers(name, 1);
    return container?.id ?? "";
  };
  const early = await create("early");
  expect(await onDisk()).toEqual(["the greeting of the day"]);
  expect(await docker(host, "swarm", "update", "--autolock")).toContain("docker swarm unlock");
  await eventually("locked disks", async () => managerNames.every(isLocked) && (await onDisk()).length === 0);
  const late = await create("late");
  for (const id of [early, late]) {
    expect(await engine(host, "exec", id, "cat", "/greeting", "/run/secrets/codes")).toBe(texts.join(""));
  }
  expect(await onDisk()).toEqual([]);
  await docker(host, "service", "rm", "early", "late");
  await docker(host, "config", "rm", "greeting");
  await docker(host, "secret", "rm", "codes");
});

test("keeps serving requests while managers restart and are unlocked", async () => {
  await allowSlowRestarts();
  // Redis must run on a worker. If it ran on a manager that the test kills, it would be rescheduled, and requests would
  // time out in the meantime.
  const [first, second] = managerNames;
  const agent = (await runningContainers("counter_agent")).find(({ host }) => host === first)?.id ?? "";
  const key = await docker(first, "swarm", "unlock-key", "-q");
  const load = startLoad(nodeNames.map((host) => `http://${lab.host(host).address}:8080/`));
  await load.waitForResponses(20);

  await restartManager(first);
  expect((await dockerTry(first, "node", "ls")).stderr).toContain('Please use "docker swarm unlock" to unlock it.');
  await eventually("the locked manager's session", () => isDisconnected(first, second));
  const output = await docker(second, "node", "inspect", "--format", "{{.Status.Message}}", first);
  expect(output).toContain("run `docker swarm unlock` on it");
  // The locked manager's containers can still resolve and reach other services.
  const ping = "echo PING | nc -w 5 redis 6379";
  expect(await engine(first, "exec", agent, "sh", "-c", ping)).toContain("PONG");
  await load.waitForResponses(50);
  const wrong = await unlock(first, `SWMKEY-1-${"A".repeat(43)}`);
  expect(wrong.stderr).toContain("swarm could not be unlocked: invalid key provided");
  expect(await unlock(first, key)).toMatchObject({ code: 0 });
  await waitUntilHealthy();
  expect((await runningContainers("counter_agent")).map(({ id }) => id)).toContain(agent);

  let rotated = "";
  await restartManager(second, async () => {
    rotated = await docker(first, "swarm", "unlock-key", "--rotate", "-q");
  });
  expect(rotated).not.toBe(key);
  expect(await unlock(second, rotated)).toMatchObject({ code: 0 });
  await waitUntilHealthy();
  await load.waitForResponses(20);
  expect((await load.stop()).failures).toEqual([]);
});

test("keeps a locked manager's task reachable", async () => {
  await allowSlowRestarts();
  const [first, , third] = managerNames;
  const create = ["service", "create", "--detach", "--no-resolve-image", "--stop-grace-period", "0s"];
  const on = (host: string): string[] => ["--network", "locked", "--constraint", `node.hostname==${host}`];
  const server = ["busybox:latest", "sh", "-c", "echo ok >/data/index.html; exec httpd -f -h /data"];
  await docker(first, "network", "create", "--driver", "overlay", "locked");
  await docker(first, ...create, "--name", "db", ...on(third), "--mount", "dst=/data", "-p", "18091:80", ...server);
  const [task] = await waitForContainers("db", 1);
  const key = await docker(first, "swarm", "unlock-key", "-q");
  await restartManager(third);
  try {
    await eventually("the locked manager's session", () => isDisconnected(third, first));
    await docker(first, ...create, "--name", "app", ...on(first), "busybox:latest", "sleep", "1d");
    const [app] = await waitForContainers("app", 1);
    expect(await engine(first, "exec", app?.id ?? "", "timeout", "20", "wget", "-qO-", "http://db/")).toBe("ok");
    const load = startLoad(nodeNames.map((host) => `http://${lab.host(host).address}:18091/`));
    await load.waitForResponses(20);
    expect((await load.stop()).failures).toEqual([]);
  } finally {
    expect(await unlock(third, key)).toMatchObject({ code: 0 });
  }
  await waitUntilHealthy();
  expect((await runningContainers("db")).map(({ id }) => id)).toEqual([task?.id]);
  await docker(first, "service", "rm", "db", "app");
  await eventually("the network's removal", async () => (await dockerTry(first, "network", "rm", "locked")).code === 0);
});

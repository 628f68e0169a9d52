import { afterAll, beforeAll, expect, test } from "vitest";
import {
  docker,
  dockerTry,
  engine,
  eventually,
  lab,
  removeAllServices,
  root,
  sleeper,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

const network = "standby";

beforeAll(async () => {
  await waitUntilHealthy();
  await docker("m1", "network", "create", "-d", "overlay", network);
});
afterAll(async () => {
  await lab.start("w2");
  await waitUntilHealthy();
  await removeAllServices();
  await eventually("the network's removal", async () => (await dockerTry("m1", "network", "rm", network)).code === 0);
});

async function createService(name: string): Promise<string> {
  const options = ["--no-resolve-image", "--constraint", "node.hostname==w2", "--network", network];
  await docker("m1", "service", "create", "-d", "--name", name, ...options, ...sleeper);
  return (await waitForContainers(name, 1))[0]?.id ?? "";
}

async function canResolve(container: string, name: string, timeoutSeconds = 10): Promise<boolean> {
  const query = `nslookup -type=a -timeout=${timeoutSeconds} -retry=1 ${name}. || true`;
  return /^Address: 10\./m.test(await engine("w2", "exec", container, "sh", "-c", query));
}

async function hasStandbyTable(): Promise<boolean> {
  return (await lab.exec("w2", ["nft", "list", "tables"])).stdout.includes("skein-standby");
}

test("the standby resolver answers DNS queries while skeind is down, and skeind takes over again after the standby resolver is killed", async () => {
  const client = await createService("early");
  const stateDirectory = `${lab.host("w2").stateDirectory}/skein`;
  // The standby resolver serves only the tasks in the saved state, and the worker saves its state after a delay.
  const findTask = ["grep", "--quiet", client, `${stateDirectory}/worker/worker.journal`];
  await eventually("the worker to save the task", async () => (await lab.exec("w2", findTask)).code === 0);
  const command = [process.execPath, `${root}/daemon/main.ts`, "--standby-dns", "--state-dir", stateDirectory];
  const started = await lab.exec("w2", ["sh", "-c", '"$@" >/dev/null 2>&1 & echo $!', "sh", ...command]);
  try {
    await eventually("the standby resolver to start", hasStandbyTable);
    await createService("late");
    await eventually("skeind to resolve the new service", () => canResolve(client, "tasks.late"));
    // A graceful stop saves the latest assignments, which the standby resolver then loads.
    await lab.stopAgent("w2");
    expect(await canResolve(client, "early")).toBe(true);
    await eventually("a record that was created after the start", () => canResolve(client, "tasks.late"));
  } finally {
    await lab.exec("w2", ["kill", "-KILL", started.stdout.trim()]);
  }
  await eventually("the kernel to remove the standby rules", async () => !(await hasStandbyTable()));
  expect(await canResolve(client, "early", 1)).toBe(false);
  await lab.start("w2");
  await eventually("skeind to answer", () => canResolve(client, "early", 1));
});

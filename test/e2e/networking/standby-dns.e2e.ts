import { afterAll, beforeAll, expect, test } from "vitest";
import { assertPresent } from "../../../base/assert.ts";
import { findHostProcesses, readProcesses, sendSignal } from "../../../deploy/lab/processes.ts";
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
const internalNetwork = "standby-internal";

beforeAll(async () => {
  await waitUntilHealthy();
  await docker("m1", "network", "create", "-d", "overlay", network);
  await docker("m1", "network", "create", "-d", "overlay", "--internal", internalNetwork);
});
afterAll(async () => {
  await lab.start("w2");
  await waitUntilHealthy();
  await removeAllServices();
  for (const name of [network, internalNetwork])
    await eventually("the network's removal", async () => (await dockerTry("m1", "network", "rm", name)).code === 0);
});

async function createService(name: string, networkName = network): Promise<string> {
  const options = ["--no-resolve-image", "--constraint", "node.hostname==w2", "--network", networkName];
  await docker("m1", "service", "create", "-d", "--name", name, ...options, ...sleeper);
  return (await waitForContainers(name, 1))[0]?.id ?? "";
}

async function canResolve(container: string, name: string, timeoutSeconds = 10): Promise<boolean> {
  const query = `nslookup -type=a -timeout=${timeoutSeconds} -retry=1 ${name}. || true`;
  return /^Address: 10\./m.test(await engine("w2", "exec", container, "sh", "-c", query));
}

async function hasStandbyTable(port = ""): Promise<boolean> {
  return (await lab.exec("w2", ["nft", "list", "tables"])).stdout.includes(`skein-standby-${port}`);
}

test("the fallback resolver answers DNS queries while skeind is down, and skeind takes over again after the fallback resolver is killed", async () => {
  const client = await createService("early");
  const stateDirectory = `${lab.host("w2").stateDirectory}/skein`;
  // The fallback resolver serves only the tasks in the saved state, and the worker saves its state after a delay.
  const findTask = ["grep", "--quiet", client, `${stateDirectory}/worker/worker.journal`];
  await eventually("the worker to save the task", async () => (await lab.exec("w2", findTask)).code === 0);
  const command = [process.execPath, `${root}/daemon/main.ts`, "--standby-dns", "--state-dir", stateDirectory];
  const started = await lab.exec("w2", ["sh", "-c", '"$@" >/dev/null 2>&1 & echo $!', "sh", ...command]);
  try {
    await eventually("the fallback resolver to start", () => hasStandbyTable("61553"));
    await createService("late");
    await eventually("skeind to resolve the new service", () => canResolve(client, "tasks.late"));
    // A graceful stop saves the latest assignments, which the fallback resolver then loads.
    await lab.stopAgent("w2");
    expect(await canResolve(client, "early")).toBe(true);
    await eventually("a record that was created after the start", () => canResolve(client, "tasks.late"));
  } finally {
    await lab.exec("w2", ["kill", "-KILL", started.stdout.trim()]);
  }
  await eventually("the kernel to remove the standby rules", async () => !(await hasStandbyTable("61553")));
  await eventually("the watchdog's resolver to answer", () => canResolve(client, "early", 1));
  await lab.start("w2");
  await eventually("the watchdog's resolver to exit", async () => !(await hasStandbyTable()));
  await eventually("skeind to answer", () => canResolve(client, "early", 1));
});

test("a task resolves names while its engine or skeind hangs, and after skeind is killed", async () => {
  await waitUntilHealthy();
  const client = await createService("survivor", internalNetwork);
  const pid = (await engine("w2", "inspect", "--format", "{{.State.Pid}}", client)).trim();
  // `docker exec` would need the engine.
  const runInTask = async (command: string): Promise<string> =>
    (await lab.exec("w2", ["nsenter", "--target", pid, "--net", ...command.split(" ")])).stdout;
  const query = (name: string) => runInTask(`busybox nslookup -type=a -timeout=2 -retry=1 ${name}. 127.0.0.11`);
  const resolves = async (): Promise<boolean> => /^Address: 10\./m.test(await query("survivor"));
  const dockerd = assertPresent(findHostProcesses(readProcesses(), lab.host("w2")).engine, "the engine");
  sendSignal(dockerd.pid, "SIGSTOP");
  try {
    await eventually("skeind to answer in place of the engine", resolves);
    // The network is internal, so skeind rejects external names without querying a nameserver.
    expect(await query("outside.test")).toContain("NXDOMAIN");
  } finally {
    sendSignal(dockerd.pid, "SIGCONT");
  }
  await eventually(
    "the engine to take over",
    async () => !(await runInTask("nft list tables")).includes("skein-names"),
  );
  expect(await resolves()).toBe(true);

  const skeind = assertPresent(findHostProcesses(readProcesses(), lab.host("w2")).agent, "skeind");
  sendSignal(skeind.pid, "SIGSTOP");
  try {
    await eventually("the fallback resolver to answer for the hung skeind", resolves);
  } finally {
    sendSignal(skeind.pid, "SIGCONT");
  }
  await eventually("the fallback resolver to exit after the hang", async () => !(await hasStandbyTable()));
  expect(await resolves()).toBe(true);

  await lab.killAgent("w2");
  await eventually("the fallback resolver to answer", resolves);
  await lab.start("w2");
  await eventually("the fallback resolver to exit", async () => !(await hasStandbyTable()));
  expect(await resolves()).toBe(true);
});

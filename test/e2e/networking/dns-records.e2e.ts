import { afterAll, beforeAll, expect, test } from "vitest";
import {
  docker,
  dockerTry,
  engine,
  eventually,
  removeAllServices,
  waitForContainers,
  waitUntilHealthy,
} from "../harness/cluster.ts";

/* The containers run on w1, and a standalone client on w2 resolves their names. */

const network = "records";
const container = ["--init", "--stop-signal", "KILL", "--network", network];

beforeAll(async () => {
  await waitUntilHealthy();
  await docker("m1", "network", "create", "-d", "overlay", "--attachable", network);
  await docker("w2", "run", "-d", "--name", "records-client", ...container, "busybox", "sleep", "600");
});
afterAll(async () => {
  await dockerTry("w2", "rm", "-f", "records-client");
  await dockerTry("w1", "rm", "-f", "records-box");
  await removeAllServices();
  await eventually("the network's removal", async () => (await dockerTry("m1", "network", "rm", network)).code === 0);
});

function create(name: string, options: readonly string[], script: string): Promise<string> {
  const common = ["service", "create", "-d", "--no-resolve-image", "--constraint", "node.hostname==w1", ...container];
  return docker("m1", ...common, "--name", name, ...options, "busybox", "sh", "-c", script);
}

/** Resolves a name to its addresses, or an address to its name. */
async function resolve(name: string): Promise<string[]> {
  const query = /^[\d.]+$/.test(name) ? name : `-type=a ${name}.`;
  const output = await engine("w2", "exec", "records-client", "sh", "-c", `nslookup ${query} || true`);
  return output.match(/(?<=^Address: )10\.[\d.]+$|(?<=name = )\S+/gm) ?? [];
}

function untilResolved(name: string): Promise<string> {
  return eventually(`a DNS record of ${name}`, async () => (await resolve(name))[0]);
}

test("resolves a task's name on every node, even before the task listens on its published port", async () => {
  // A task stops waiting for its published port after a few seconds. If this host is too slow to resolve the name within
  // that time, the result proves nothing, so continue with another service.
  let attempts = 0;
  const { name, address } = await eventually("a name that resolves while its task is starting", async () => {
    const name = `early${++attempts}`;
    await create(name, ["--publish", "target=9001"], `nslookup -type=a tasks.${name}.; sleep 600`);
    const address = await untilResolved(`tasks.${name}`);
    const state = await docker("m1", "service", "ps", name, "--format", "{{.CurrentState}}");
    return state.startsWith("Starting") && { name, address };
  });
  await expect.poll(() => docker("m1", "service", "logs", "--raw", name)).toContain(`Address: ${address}`);
});

test("resolves a task's templated hostname, short ID and reverse record from another node", async () => {
  await create("peers", ["--hostname", "peer{{.Task.Slot}}"], "sleep 600");
  const [{ id, name } = { id: "", name: "" }] = await waitForContainers("peers", 1);
  const address = await untilResolved("tasks.peers");
  expect(await resolve("peer1")).toEqual([address]);
  expect(await resolve(`${id.slice(0, 12)}.${network}`)).toEqual([address]);
  expect(await resolve(address)).toEqual([`${name}.${network}`]);
});

test("resolves a standalone container's hostname and short ID from another node", async () => {
  const id = await docker(
    "w1",
    "run",
    "-d",
    "--name",
    "records-box",
    "-h",
    "ledger",
    ...container,
    "busybox",
    "sleep",
    "600",
  );
  const address = await untilResolved("ledger");
  expect(await resolve(id.slice(0, 12))).toEqual([address]);
  expect(await resolve(address)).toEqual([`records-box.${network}`]);

  const nodeId = (): Promise<string> => docker("w1", "info", "-f", "{{.Swarm.NodeID}}");
  const previous = await nodeId();
  const token = await docker("m1", "swarm", "join-token", "-q", "worker");
  const manager = await docker("m1", "node", "inspect", "self", "-f", "{{.ManagerStatus.Addr}}");
  await docker("w1", "swarm", "leave");
  await docker("w1", "swarm", "join", "--token", token, manager);
  try {
    expect(await docker("m1", "node", "inspect", "w1", "-f", "{{.ID}}")).toBe(await nodeId());
    expect((await dockerTry("m1", "node", "rm", "w1")).stderr).toContain(`use its id: ${previous}`);
    await eventually("the container to leave DNS", async () => (await resolve("records-box")).length === 0);
    expect(await resolve("ledger")).toEqual([]);
  } finally {
    await docker("m1", "node", "rm", "--force", previous);
  }
  await waitUntilHealthy();
});

test("resolves a name within the stack, even if another stack's container on the node has it as its hostname", async () => {
  const inStack = (stack: string) => ["--label", `com.docker.stack.namespace=${stack}`];
  for (const stack of ["prod", "staging"])
    await create(`${stack}_db`, [...inStack(stack), "--hostname", "db"], "sleep 600");
  await create("prod_web", inStack("prod"), "sleep 600");
  const address = await untilResolved("tasks.prod_db");
  await untilResolved("tasks.staging_db");
  const [{ id }] = await waitForContainers("prod_web", 1);
  const lookUp = () => engine("w1", "exec", id, "sh", "-c", "nslookup -type=a db. || true");
  await expect.poll(async () => (await lookUp()).match(/(?<=^Address: )10\.[\d.]+$/gm)).toEqual([address]);
});

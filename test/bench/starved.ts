import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { assertPresent } from "../../base/assert.ts";
import { getErrorMessage } from "../../base/error.ts";
import { wait } from "../../base/io/wait.ts";
import { until } from "../../deploy/tools/until.ts";
import { limits } from "../../model/shared/limit.ts";
import { describeMachine } from "../../raft/bench/host.ts";
import { Worker } from "../../raft/bench/ipc.ts";
import { exitOnSignals, RunScope } from "../../raft/test/run-scope.ts";
import { freePort } from "../cluster/harness/cluster.ts";
import type { ManagerCalls, ManagerSetup } from "./control/manager.ts";
import { cpuSeconds } from "./process-cost.ts";
import { quantile, RestClient } from "./rest-client.ts";
import { StarvedGroup } from "./starved-group.ts";

/*
 * Usage: npm run bench:starved [-- --minutes 10] [--cores N] [--busy 40] [--payloads]. Runs five complete manager
 * processes that compete with forty busy processes per CPU. One client per manager writes periodically. With
 * --payloads, another client creates configs and secrets of the maximum size. Requires root, because --cores confines
 * the processes to a cgroup so that they do not slow down the rest of the host.
 */

interface Manager {
  readonly name: string;
  readonly address: string;
  readonly process: Worker<ManagerCalls>;
  readonly rest: RestClient;
  readonly logFile: string;
}

interface LogLine {
  readonly time: string;
  readonly message: string;
  readonly role?: string;
  readonly term?: number;
}

const managersCount = 5;
const writeEveryMs = 2_000;
const payloadEveryMs = 3_000;
const responseTimeoutMs = 60_000;
/** The report counts the writes that take longer than this. A user would hardly notice a shorter delay. */
const slowMs = 2_000;

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "10" },
    cores: { type: "string", default: String(availableParallelism()) },
    busy: { type: "string", default: "40" },
    payloads: { type: "boolean", default: false },
  },
});
const minutes = parsePositiveNumber("minutes", values.minutes);
const cores = parsePositiveNumber("cores", values.cores);
const busy = Math.round(cores * Number(values.busy));

exitOnSignals();
const runScope = new RunScope("skein-starved-");
const group = new StarvedGroup(`skein-starved-${process.pid}`, cores);
// Register this handler after the exit handler that kills the processes, because only an empty cgroup can be removed.
process.on("exit", () => group.remove());

const waits: number[] = [];
const failures = new Map<string, number>();
let payloads = 0;
process.stdout.write(`${describeMachine(runScope)}\n`);
const managers = await startManagers();
const from = new Date().toISOString();
const before = managers.map(({ process: { pid } }) => cpuSeconds(pid));
for (const { process: child } of managers) group.add(child.pid);
for (let count = 0; count < busy; count += 1) keepBusy();
const timeLimit = AbortSignal.timeout(minutes * 60_000);
const progress = setInterval(() => process.stderr.write(`  ${summarize()}\n`), 30_000);
const clients = managers.map((manager) => repeat(writeEveryMs, () => write(manager, smallConfig())));
await Promise.all(values.payloads ? [...clients, repeat(payloadEveryMs, writePayload)] : clients);
clearInterval(progress);
const cpuSecondsUsed = managers.map(({ process: { pid } }, at) => cpuSeconds(pid) - (before[at] ?? 0));
process.stdout.write(`${minutes} minutes, ${busy} busy processes, ${cores} cores: ${summarize()}
manager CPU time: ${cpuSecondsUsed.map((seconds) => `${seconds.toFixed(0)} s`).join(", ")}
`);
for (const [reason, count] of failures) process.stdout.write(`  ${count} × ${reason}\n`);
process.exit();

function summarize(): string {
  const lines = managers.flatMap(({ logFile }) => getLines(logFile)).filter(({ time }) => time >= from);
  const elections = lines.filter(
    ({ message, role }) => message === "role or leader changed" && role === "leader",
  ).length;
  const down = lines.filter(({ message }) => message === "marking node as down").length;
  const failed = [...failures.values()].reduce((sum, count) => sum + count, 0);
  const slow = waits.filter((ms) => ms > slowMs).length;
  const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
  return [
    `leader changes: ${elections}`,
    `nodes marked down: ${down}`,
    `writes: ${waits.length}, failed: ${failed}, slower than ${seconds(slowMs)}: ${slow}`,
    `median ${seconds(quantile(waits, 0.5))}, longest ${seconds(Math.max(...waits))}`,
    ...(values.payloads ? [`large secrets and configs created: ${payloads}`] : []),
  ].join("; ");
}

async function startManagers(): Promise<readonly Manager[]> {
  const started: Manager[] = [];
  for (let number = 1; number <= managersCount; number += 1) started.push(await startManager(`m${number}`));
  const first = assertPresent(started[0], "the first manager");
  await first.rest.requestOk("POST", "/swarm/init", {});
  // The cast matches the API's response type.
  const { JoinTokens } = (await first.rest.requestOk("GET", "/swarm")) as { JoinTokens: { Manager: string } };
  for (const { rest } of started.slice(1)) {
    await rest.requestOk("POST", "/swarm/join", { RemoteAddrs: [first.address], JoinToken: JoinTokens.Manager });
  }
  await until({ what: "all managers to be ready", timeoutMs: 60_000 }, async () => {
    const { body } = await first.rest.request("GET", "/nodes");
    return Array.isArray(body) && body.filter((row) => row.Status?.State === "ready").length === managersCount;
  });
  return started;
}

async function startManager(name: string): Promise<Manager> {
  const directory = join(runScope.directory, name);
  mkdirSync(directory);
  const address = `127.0.0.1:${await freePort()}`;
  const [socket, logFile] = [join(directory, "skein.sock"), join(directory, "skeind.log")];
  const file = fileURLToPath(new URL("./control/manager.ts", import.meta.url));
  const setup: ManagerSetup = { directory, address, socket, logFile };
  const child = new Worker<ManagerCalls>(runScope, file, setup);
  await child.call("ready", undefined);
  return { name, address, process: child, rest: new RestClient(socket, 8), logFile };
}

/** Starts a child process that keeps a CPU busy. The child exits whenever this process exits. */
function keepBusy(): void {
  const loop = `while kill -0 ${process.pid}; do i=0; while [ $i -lt 1000000 ]; do i=$((i + 1)); done; done`;
  const child = spawn("sh", ["-c", loop], { stdio: "ignore" });
  runScope.adopt(child);
  if (child.pid !== undefined) group.add(child.pid);
}

/** Repeats `work` until the time is up, and waits for the last call. */
async function repeat(everyMs: number, work: () => Promise<unknown>): Promise<void> {
  while (!timeLimit.aborted) {
    await work();
    await wait(everyMs * (0.5 + Math.random()), timeLimit).catch(() => undefined);
  }
}

async function write({ rest }: Manager, config: object, path = "/configs/create"): Promise<string | undefined> {
  const begun = performance.now();
  try {
    const { status, body } = await rest.request("POST", path, config, responseTimeoutMs);
    // The cast matches the API's response type.
    const { ID, message } = body as { ID?: string; message?: string };
    if (status >= 300) count(`${status} ${message}`);
    return ID;
  } catch (error) {
    count(getErrorMessage(error));
    return undefined;
  } finally {
    waits.push(performance.now() - begun);
  }
}

/** Creates a config or a secret just under the size limit, and removes it again. */
async function writePayload(): Promise<void> {
  const manager = assertPresent(managers[Math.floor(Math.random() * managersCount)], "any manager");
  const [kind, bytes] =
    Math.random() < 0.5 ? (["configs", limits.configBytesMax] as const) : (["secrets", limits.secretBytesMax] as const);
  const id = await write(manager, payload(bytes - 1), `/${kind}/create`);
  if (id === undefined) return;
  payloads += 1;
  // The removal is not measured and may fail. A leftover object only costs memory.
  await manager.rest.request("DELETE", `/${kind}/${id}`, undefined, responseTimeoutMs).catch(() => undefined);
}

function smallConfig(): object {
  return payload(100);
}

function payload(bytes: number): object {
  return { Name: `c-${randomBytes(8).toString("hex")}`, Data: randomBytes(bytes).toString("base64") };
}

function count(reason: string): void {
  failures.set(reason, (failures.get(reason) ?? 0) + 1);
}

function getLines(file: string): readonly LogLine[] {
  // The cast matches the logger's output format.
  return readFileSync(file, "utf8")
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line) as LogLine);
}

function parsePositiveNumber(name: string, text: string): number {
  const number = Number(text);
  if (number > 0) return number;
  process.stderr.write(`--${name} must be a positive number, got ${text}\n`);
  process.exit(2);
}

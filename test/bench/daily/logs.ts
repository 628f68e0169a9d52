import { spawn } from "node:child_process";
import { closeSync, openSync, readSync, statSync } from "node:fs";
import { rm } from "node:fs/promises";
import { run } from "../../../deploy/tools/command.ts";
import { until } from "../../../deploy/tools/until.ts";
import { docker, engine, lab, measureSeconds } from "../../e2e/harness/cluster.ts";
import type { Benchmark, Row } from "../run.ts";
import { type Clients, findClients, measureCost, removeService, taskHost, waitForContainer } from "./stream-cost.ts";

/*
 * Reads the log of a task on another node into a file. The reference is `docker logs` on that node's engine. Each
 * command must print the same lines as the reference, after its prefix. A follower is timed until it has caught up.
 */

const stack = "bench-logs";
const service = `${stack}_app`;
const lineBytes = 100;
const lastLine = "the last line\n";
const timeoutMs = 300_000;

interface Reader {
  readonly client: "skein" | "docker";
  readonly args: string;
  /** The sizes of the logs, in MB. */
  readonly sizes: readonly number[];
}

const readers: readonly Reader[] = [
  { client: "skein", args: `service logs ${service}`, sizes: [20, 200] },
  { client: "skein", args: `service logs --follow ${service}`, sizes: [20, 200] },
  { client: "skein", args: `stack logs ${stack}`, sizes: [20, 200] },
  { client: "docker", args: `service logs ${service}`, sizes: [20, 200] },
  { client: "docker", args: `service logs --follow ${service}`, sizes: [20] },
];

export function logReads(sizes: readonly number[] = [20, 200]): Benchmark {
  return async (reportProgress) => {
    const clients = await findClients();
    const rows: Row[] = [];
    for (const megabytes of sizes) rows.push(...(await compareReaders(clients, megabytes, reportProgress)));
    return rows;
  };
}

async function compareReaders(
  clients: Clients,
  megabytes: number,
  reportProgress: (step: string) => void,
): Promise<readonly Row[]> {
  const directory = lab.host(clients.leader).stateDirectory;
  const [expected, output] = [`${directory}/bench-logs-expected`, `${directory}/bench-logs-output`];
  try {
    reportProgress(`writing ${megabytes} MB`);
    const container = await writeLog(megabytes);
    const reference = await measureSeconds(() => readLog([...clients.engine, "logs", container], expected));
    const rows: Row[] = [];
    for (const { client, args } of readers.filter(({ sizes }) => sizes.includes(megabytes))) {
      const name = `${client} ${args.replace(/ \S+$/, "")}, ${megabytes} MB`;
      reportProgress(name);
      const { seconds, details } = await measureCost(clients, () =>
        readLog([...clients[client], ...args.split(" ")], output),
      );
      await run(["sh", "-c", 'cut -d "|" -f 2- "$0" | cut -b 2- | cmp - "$1"', output, expected]);
      rows.push({
        what: `logs: ${name}, relative to docker logs`,
        result: (seconds / reference).toFixed(2),
        details: `${seconds.toFixed(1)} s and ${reference.toFixed(1)} s; ${details}`,
      });
    }
    return rows;
  } finally {
    for (const file of [expected, output]) await rm(file, { force: true });
    await removeService(service);
  }
}

/** Starts a task, and returns its container once the engine has stored all lines. */
async function writeLog(megabytes: number): Promise<string> {
  const text = "GET /products/42 200 ".padEnd(lineBytes - 10, "x");
  const count = (megabytes * 1e6) / lineBytes;
  const script = `seq ${1e7 + 1} ${1e7 + count} | sed 's,$, ${text},'; echo ${lastLine}exec sleep 100000`;
  const options = [
    `--detach --no-resolve-image --stop-grace-period 1s --constraint node.hostname==${taskHost} --name ${service}`,
    `--label com.docker.stack.namespace=${stack} --log-driver json-file --log-opt max-size=1g`,
  ].flatMap((line) => line.split(" "));
  await docker("m1", "service", "create", ...options, "busybox", "sh", "-c", script);
  const container = await waitForContainer(service);
  await until(
    { what: "the last line of the log", timeoutMs, everyMs: 500 },
    async () => (await engine(taskHost, "logs", "--tail", "1", container)) === lastLine.trim(),
  );
  return container;
}

/** Runs the command until it has written the last line into the file. */
async function readLog([program = "", ...args]: readonly string[], path: string): Promise<void> {
  const file = openSync(path, "w+");
  const child = spawn(program, args, { stdio: ["ignore", file, "inherit"] });
  const end = Buffer.alloc(lastLine.length);
  const isFinished = async (): Promise<boolean> => {
    const hasExited = child.exitCode !== null;
    readSync(file, end, 0, end.length, Math.max(0, statSync(path).size - end.length));
    return end.toString() === lastLine || hasExited;
  };
  try {
    await until({ what: args.join(" "), timeoutMs, everyMs: 20 }, isFinished);
    if (end.toString() !== lastLine) throw new Error(`${args.join(" ")} exited before the end of the log`);
  } finally {
    child.kill();
    closeSync(file);
  }
}

import { spawn } from "node:child_process";
import { once } from "node:events";
import { rm } from "node:fs/promises";
import { run } from "../../../deploy/tools/command.ts";
import { docker, lab, measureSeconds } from "../../e2e/harness/cluster.ts";
import type { Benchmark, Row } from "../run.ts";
import {
  type Clients,
  findClients,
  measureCost,
  removeService,
  type StreamCost,
  taskHost,
  waitForContainer,
} from "./stream-cost.ts";

/*
 * Copies 500 MB to and from a container on another node with `docker cp` and `docker exec`. The references are the
 * same commands on that node's engine, and a download through `skein port-forward`.
 */

const service = "bench-streams";
const bytes = 500_000_000;
const execCount = 10;

/** In each script, "$@" is the docker CLI. The script prints the number of bytes that arrived. */
const transfers = {
  "docker cp to a container": '"$@" cp "$FILE" "$CONTAINER:/data" && "$@" exec "$CONTAINER" stat -c %s /data',
  "docker cp from a container": '"$@" cp "$CONTAINER:/data" - | tar -xO | wc -c',
  "docker exec, output": '"$@" exec "$CONTAINER" cat /data | wc -c',
  "docker exec, input": `"$@" exec -i "$CONTAINER" sh -c 'dd bs=64k 2>/dev/null | wc -c' <"$FILE"`,
};

export const engineStreams: Benchmark = async (reportProgress) => {
  const clients = await findClients();
  const file = `${lab.host(clients.leader).stateDirectory}/bench-streams`;
  try {
    const options = `--detach --no-resolve-image --stop-grace-period 1s --constraint node.hostname==${taskHost}`;
    await docker(
      "m1",
      "service",
      "create",
      ...options.split(" "),
      "--name",
      service,
      "busybox",
      "httpd",
      "-f",
      "-h",
      "/",
    );
    const container = await waitForContainer(service);
    await run(["truncate", "--size", String(bytes), file]);
    const env = { FILE: file, CONTAINER: container };
    const results = [];
    for (const [name, script] of Object.entries(transfers)) {
      reportProgress(name);
      const reference = await measureSeconds(() => transfer(script, clients.engine, env));
      results.push({ name, reference, cost: await measureCost(clients, () => transfer(script, clients.docker, env)) });
    }
    const forwarded = await measurePortForward(clients);
    const rows = results.map(({ name, reference, cost: { seconds, details } }) => ({
      what: `streams: ${name}, 500 MB, relative to the engine`,
      result: (seconds / reference).toFixed(2),
      details: `${seconds.toFixed(1)} s and ${reference.toFixed(1)} s; ${(seconds / forwarded.seconds).toFixed(2)} × port-forward; ${details}`,
    }));
    return [
      ...rows,
      {
        what: "streams: port-forward, 500 MB",
        result: `${forwarded.seconds.toFixed(1)} s`,
        details: forwarded.details,
      },
      await compareShortExecs(clients, container),
    ];
  } finally {
    await rm(file, { force: true });
    await removeService(service);
  }
};

async function transfer(script: string, args: readonly string[], env: Record<string, string> = {}): Promise<void> {
  const { stdout, stderr } = await run(["sh", "-c", script, "sh", ...args], { env });
  if (Number(stdout) !== bytes) throw new Error(`${stdout.trim()} of ${bytes} bytes arrived: ${stderr}`);
}

async function measurePortForward(clients: Clients): Promise<StreamCost> {
  const [program = "", ...args] = [...clients.skein, "port-forward", service, "0:80"];
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
  try {
    const [line] = await once(child.stdout, "data", { signal: AbortSignal.timeout(30_000) });
    const url = `http://${/127\.0\.0\.1:\d+/.exec(String(line))?.[0]}/data`;
    return await measureCost(clients, () => transfer('curl -sS --noproxy "*" "$1" | wc -c', [url]));
  } finally {
    child.kill();
  }
}

/** Each of the command's requests opens its own connection to the other node. */
async function compareShortExecs(clients: Clients, container: string): Promise<Row> {
  let [seconds, reference] = [0, 0];
  for (let round = 0; round < execCount; round += 1) {
    seconds += await measureSeconds(() => run([...clients.docker, "exec", container, "true"]));
    reference += await measureSeconds(() => run([...clients.engine, "exec", container, "true"]));
  }
  const format = (total: number): string => `${((1_000 * total) / execCount).toFixed(0)} ms`;
  return {
    what: "streams: docker exec true, relative to the engine",
    result: (seconds / reference).toFixed(2),
    details: `${format(seconds)} and ${format(reference)}`,
  };
}

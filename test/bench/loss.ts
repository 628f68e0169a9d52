import { assert } from "../../base/assert.ts";
import { realClock } from "../../base/io/real.ts";
import { until } from "../../deploy/tools/until.ts";
import { docker, lab, leader, managerNames, sleeper, splitLines, waitUntilHealthy } from "../e2e/harness/cluster.ts";
import { quantile, RestClient, serviceSpec } from "./rest-client.ts";
import type { Row } from "./run.ts";

const leaderRounds = 7;
/** Each worker fails once, because new tasks avoid a node that keeps failing. */
const workers = ["w1", "w2"];

/** Powers off the leader's host, and measures the time until a write through another manager succeeds. */
export async function leaderLoss(): Promise<readonly Row[]> {
  const times: number[] = [];
  for (let round = 0; round < leaderRounds; round += 1) {
    const leading = await leader();
    const other = managerNames.find((host) => host !== leading) ?? leading;
    const rest = new RestClient(lab.host(other).skeinSocket, 1);
    await lab.kill(leading);
    const started = realClock.monotonic();
    await until({ what: "a write", timeoutMs: 60_000, everyMs: 20 }, async () => {
      const reply = await rest
        .request("POST", "/services/create", serviceSpec(`loss-${round}`, 0), 3_000)
        .catch(() => undefined);
      return reply?.status === 201 || reply?.status === 409; // 409 means that an earlier attempt was committed, but its response was lost.
    });
    times.push((realClock.monotonic() - started) / 1000);
    await rest.close();
    await lab.start(leading);
    await waitUntilHealthy();
    await docker("m1", "service", "rm", `loss-${round}`);
  }
  return [row("leader lost → next write succeeds", times)];
}

/** Powers off a worker, and measures the time until all its tasks are running on other nodes. */
export async function workerLoss(): Promise<readonly Row[]> {
  const times: number[] = [];
  await docker("m1", "service", "create", "--quiet", "--name", "survivor", "--replicas", "5", ...sleeper);
  for (const worker of workers) {
    await docker("m1", "service", "update", "--quiet", "--force", "--update-parallelism", "0", "survivor");
    const hasTask = (await listTasks()).some((line) => line.startsWith(`${worker} Running`));
    assert(hasTask, `${worker} must run a task before it fails`);
    const started = realClock.monotonic();
    await lab.kill(worker);
    await until({ what: "five tasks on other nodes", timeoutMs: 60_000, everyMs: 20 }, async () => {
      const rows = await listTasks();
      return rows.length === 5 && rows.every((line) => /^\w+ Running/.test(line) && !line.startsWith(worker));
    });
    times.push((realClock.monotonic() - started) / 1000);
    await lab.start(worker);
    await waitUntilHealthy();
  }
  await docker("m1", "service", "rm", "survivor");
  return [row("worker lost → replacement running", times)];
}

async function listTasks(): Promise<readonly string[]> {
  const options = ["--filter", "desired-state=running", "--format", "{{.Node}} {{.CurrentState}}"];
  return splitLines(await docker("m1", "service", "ps", "survivor", ...options));
}

function row(what: string, times: readonly number[]): Row {
  const worst = Math.max(...times).toFixed(2);
  return { what, result: `${quantile(times, 0.5).toFixed(2)} s`, details: `worst ${worst} s of ${times.length}` };
}

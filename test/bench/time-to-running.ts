import { realClock } from "../../base/io/real.ts";
import { until } from "../../deploy/tools/until.ts";
import { lab, leader, nodeNames } from "../e2e/harness/cluster.ts";
import { runOnBareEngines } from "./bare-engines.ts";
import { RestClient, serviceSpec } from "./rest-client.ts";
import type { Row } from "./run.ts";

const rounds = 3;

/**
 * Measures the time from `service create` until all tasks are running, compared with creating and starting the same
 * containers directly on the engines.
 */
export async function timeToRunning(): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (const tasks of [1, 10, 50]) {
    const ours: number[] = [];
    const raw: number[] = [];
    for (let round = 0; round < rounds; round += 1) {
      ours.push(await measureWithSkein(tasks, round));
      raw.push(await runOnBareEngines(lab, { tasks, network: "bridge" }));
    }
    const median = (values: number[]): number => values.sort((left, right) => left - right)[rounds >> 1] ?? Number.NaN;
    const ratio = median(ours) / median(raw);
    rows.push({
      what: `${tasks} tasks on five nodes to running`,
      result: `${median(ours).toFixed(2)} s`,
      details: `bare engines ${median(raw).toFixed(2)} s, ratio ${ratio.toFixed(2)}`,
    });
  }
  return rows;
}

async function measureWithSkein(tasks: number, round: number): Promise<number> {
  const rest = new RestClient(lab.host(await leader()).skeinSocket, 4);
  const started = realClock.monotonic();
  const created = (await rest.requestOk("POST", "/services/create", serviceSpec(`run-${tasks}-${round}`, tasks))) as {
    ID: string;
  };
  const filter = encodeURIComponent(JSON.stringify({ id: { [created.ID]: true } }));
  await until({ what: `${tasks} running tasks`, timeoutMs: 120_000, everyMs: 20 }, async () => {
    const [service] = (await rest.requestOk("GET", `/services?status=true&filters=${filter}`)) as {
      ServiceStatus: { RunningTasks: number };
    }[];
    return service?.ServiceStatus.RunningTasks === tasks;
  });
  const seconds = (realClock.monotonic() - started) / 1000;
  await rest.requestOk("DELETE", `/services/${created.ID}`);
  await until({ what: "the engines to be empty", timeoutMs: 120_000, everyMs: 200 }, async () => {
    const counts = await Promise.all(nodeNames.map(taskContainers));
    return counts.every((count) => count === 0);
  });
  await rest.close();
  return seconds;
}

async function taskContainers(host: string): Promise<number> {
  const rest = new RestClient(lab.host(host).engineSocket, 1);
  const filter = encodeURIComponent(JSON.stringify({ label: ["com.docker.swarm.service.name"] }));
  const list = (await rest.requestOk("GET", `/containers/json?all=1&filters=${filter}`)) as unknown[];
  await rest.close();
  return list.length;
}

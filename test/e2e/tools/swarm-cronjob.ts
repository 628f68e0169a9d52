import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { createInterface } from "node:readline";
import { until } from "../../../deploy/tools/until.ts";
import type { Service, Task } from "../../../model/api/responses.ts";
import { request, socket, withFilters } from "./socket-client.ts";

/*
 * Replays the requests of swarm-cronjob (internal/app, internal/docker and internal/worker in crazy-max/swarm-cronjob).
 * Instead of following a schedule, this script runs each new job twice, as soon as `swarm.cronjob.skip-running` would
 * allow it.
 */

async function findService(name: string): Promise<Service> {
  const [service] = await request<Service[]>(withFilters("/services", { name: [name] }));
  if (service === undefined) throw new Error(`${name} service not found`);
  await request("/nodes");
  return service;
}

async function update({ ID, Version, Spec }: Service, replicas: number): Promise<void> {
  const Mode = Spec.Mode.Replicated === undefined ? Spec.Mode : { Replicated: { Replicas: replicas } };
  const spec = { ...Spec, Mode, TaskTemplate: { ...Spec.TaskTemplate, ForceUpdate: Version.Index } };
  await request(`/services/${ID}/update?registryAuthFrom=spec&version=${Version.Index}`, spec);
}

/**
 * Waits until the service is idle. If `known` is given, also waits until a task that is not in `known` has finished.
 */
function untilIdle(name: string, known?: readonly Task[]): Promise<readonly Task[]> {
  return until({ what: `${name} to be idle`, timeoutMs: 60_000, everyMs: 300 }, async () => {
    const tasks = await request<Task[]>(withFilters("/tasks", { service: [name] }));
    const hasRun = known === undefined || tasks.some(({ ID }) => !known.some((task) => task.ID === ID));
    return hasRun && tasks.every(({ DesiredState }) => DesiredState === "shutdown") && tasks;
  });
}

async function runTwice(name: string): Promise<void> {
  const runs: string[][] = [];
  let known = await untilIdle(name);
  while (runs.length < 2) {
    for (const { NodeID } of known) await request(`/nodes/${NodeID}`);
    const replicas = Number((await findService(name)).Spec.Labels?.["swarm.cronjob.replicas"] ?? 1);
    if (replicas > 1) await update(await findService(name), 0);
    await update(await findService(name), replicas);
    const tasks = await untilIdle(name, known);
    runs.push(tasks.filter(({ ID }) => !known.some((task) => task.ID === ID)).map(({ Status }) => Status.State));
    known = tasks;
  }
  console.log(JSON.stringify({ name, runs }));
}

await request("/version");
await request(withFilters("/services", { label: ["swarm.cronjob.enable", "swarm.cronjob.schedule"] }));
const [events] = (await once(
  get({ socketPath: socket, path: withFilters("/events", { type: ["service"] }) }),
  "response",
)) as [IncomingMessage];
console.log(JSON.stringify({ isSubscribed: true }));
for await (const line of createInterface(events)) {
  const { Action, Actor } = JSON.parse(line) as { Action: string; Actor: { Attributes: { name: string } } };
  const { name } = Actor.Attributes;
  if (Action === "create")
    runTwice(name).catch((error: unknown) => console.log(JSON.stringify({ name, error: String(error) })));
}

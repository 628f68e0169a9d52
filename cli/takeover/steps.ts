import type { Info, Service, Task } from "../../model/api/responses.ts";
import type { VolumeCopy } from "../../model/api/volume-responses.ts";
import { switchLabel } from "../../model/labels/takeover.ts";
import { CliError } from "../error.ts";
import { throwIfProblems, prefixProblemsWithHostName as withName } from "../machine/checks.ts";
import { getNodeName, listNodes } from "../machine/cluster.ts";
import { runForAllItems } from "../machine/session.ts";
import { abandonUnusedCopies } from "./import.ts";
import { createPlan, describePlacementProblem, type Plan } from "./plan.ts";
import { scripts } from "./scripts.ts";
import { readSnapshot, type Snapshot, secretReaderName } from "./snapshot.ts";
import { getPublishedPorts, isRunning, type ServiceRecord, usesNodeLocalData } from "./specs.ts";
import { hashJson } from "./state.ts";
import {
  getApi,
  isSkeinActive,
  isSwarmPaused,
  listSwitchedServices,
  type Orchestrator,
  restoreSpecs,
  startServices,
  stopSkein,
  stopSwarm,
  waitUntilStopped,
} from "./switch.ts";
import type { Member, Step, Takeover } from "./takeover.ts";

export function readSwarmSnapshot({ swarm, members }: Pick<Takeover, "swarm" | "members">): Promise<Snapshot> {
  return readSnapshot(swarm, new Map(members.map(({ id, engine }) => [id, engine])));
}

/**
 * Saves the service specs and the node of each task. Swarm's state is read again, because a task may have moved while
 * Skein was being prepared.
 */
export async function saveSwarmState(
  takeover: Takeover,
  imported: Plan,
  discardsAnonymousVolumes: boolean,
): Promise<void> {
  const snapshot = await readSwarmSnapshot(takeover);
  const plan = createPlan(snapshot, { discardsAnonymousVolumes });
  const hashServiceSpecs = ({ services }: Plan): string =>
    services
      .map(({ spec }) => hashJson(spec))
      .sort()
      .join();
  if (hashServiceSpecs(plan) !== hashServiceSpecs(imported) || snapshot.nodes.length !== takeover.members.length)
    throw new CliError("the Swarm was modified while the takeover was being prepared. Suspend all deployments");
  if (plan.problems.length > 0) throw new CliError(plan.problems.join("\n"));
  await abandonUnusedCopies(takeover, plan);
  await takeover.save({ phase: "starting", services: plan.services });
}

/**
 * Resets the phase to "swarm" if a takeover was interrupted while Swarm still had its original specs. In that case
 * Swarm has kept running the services, so a deployment or a rescheduled task may have made the saved specs and task
 * locations out of date.
 */
export async function discardOutdatedState(takeover: Takeover): Promise<void> {
  const { phase } = takeover.state;
  if (phase !== "starting" && phase !== "returning") return;
  const services = await takeover.swarm.get<readonly Service[]>("/services");
  const hasModifiedSwarmSpecs = services.some(({ Spec }) => Spec.Labels?.[switchLabel] !== undefined);
  if (hasModifiedSwarmSpecs || (await isSwarmPaused(takeover)) || (await isSkeinActive(takeover))) return;
  await takeover.save({ phase: "swarm" });
}

export function getStartSteps(takeover: Takeover): readonly Step[] {
  return [
    {
      title: "Stopping the services in Swarm",
      run: async () => {
        if (takeover.state.phase === "returning")
          await takeover.save({ phase: "starting", services: await locateReplicas(takeover, "Swarm") });
        await stopSwarm(takeover);
      },
    },
    { title: "Checking that the containers have stopped", run: () => waitUntilStopped(takeover, "Swarm", "Skein") },
    { title: "Starting the services in Skein", run: () => startServices(takeover, "Skein") },
    {
      title: "Removing the temporary constraints",
      run: async () => {
        await restoreSpecs(takeover, "Skein");
        await runForAllItems(takeover.members, ({ host }) => host.run(scripts.removeImage, [secretReaderName]));
        const services = await takeover.skein.get<readonly Service[]>("/services");
        await takeover.save({
          phase: "skein",
          hashes: Object.fromEntries(services.map(({ Spec }) => [Spec.Name, hashJson(Spec)])),
        });
      },
    },
  ];
}

/** Checks that Swarm can run the services again, and saves which nodes currently have each service's data. */
export async function saveSkeinState(takeover: Takeover): Promise<void> {
  const { skein, swarm, state, session } = takeover;
  // When resuming after an interruption, save the state again only if Skein is still active. If Skein is no longer
  // active, the data cannot have moved since the state was saved.
  if (state.phase === "returning" && !(await isSkeinActive(takeover))) return;
  const [services, nodes, swarmServices] = await Promise.all([
    skein.get<readonly Service[]>("/services"),
    listNodes(skein),
    swarm.get<readonly Service[]>("/services"),
  ]);
  const needsProxyPorts = getPublishedPorts(state.services).some((port) => port === 80 || port === 443);
  throwIfProblems([
    ...nodes
      .filter(({ ID }) => !Object.values(state.ids).includes(ID))
      .map(
        (node) =>
          `node ${getNodeName(node)}: the node is not part of the Swarm. Move its data, and remove it from Skein`,
      ),
    ...listSwitchedServices(takeover)
      .filter(({ spec }) => !swarmServices.some(({ Spec }) => Spec.Name === spec.Name))
      .map(
        ({ spec }) => `service ${spec.Name}: the service was removed from Swarm. Recreate it in Swarm with 0 replicas`,
      ),
    ...services
      .filter(({ Spec }) => needsProxyPorts && Object.keys(Spec.Labels).some((key) => key.startsWith("skein.http.")))
      .map(
        ({ Spec }) =>
          `service ${Spec.Name}: its HTTP routes use ports 80 and 443, which Swarm needs. Remove the routes`,
      ),
  ]);
  const servicesWithReplicaNodes = await locateReplicas(takeover, "Skein");
  if (state.phase === "skein") {
    const hashes = new Map(services.map(({ Spec }) => [Spec.Name, hashJson(Spec)]));
    const before = new Map(Object.entries(state.hashes ?? {}));
    for (const name of new Set([...before.keys(), ...hashes.keys()])) {
      const change = !before.has(name) ? "created" : !hashes.has(name) ? "removed" : "changed";
      if (hashes.get(name) !== before.get(name))
        session.log(`Warning: service ${name} was ${change} in Skein. This change is not copied to Swarm`);
    }
  }
  await takeover.save({ phase: "returning", services: servicesWithReplicaNodes });
}

export function getSwitchBackSteps(takeover: Takeover): readonly Step[] {
  return [
    {
      title: "Stopping the services in Skein",
      run: async () => {
        await stopSkein(takeover);
        // Stop Swarm's services again. A deploy to the paused Swarm creates pending tasks, and those tasks would
        // otherwise start on arbitrary nodes.
        if (await isSwarmPaused(takeover)) await stopSwarm(takeover);
      },
    },
    { title: "Checking that the containers have stopped", run: () => waitUntilStopped(takeover, "Skein", "Swarm") },
    {
      title: "Starting the services in Swarm",
      run: () => startServices(takeover, "Swarm"),
    },
    {
      title: "Removing the temporary constraints",
      run: async () => {
        await restoreSpecs(takeover, "Swarm");
        await takeover.save({ phase: "swarm" });
      },
    },
  ];
}

/**
 * Returns the saved services, each with the nodes on which its replicas last ran. The nodes are looked up again,
 * because either orchestrator may have moved a replica and its data.
 */
async function locateReplicas(takeover: Takeover, orchestrator: Orchestrator): Promise<readonly ServiceRecord[]> {
  const { state } = takeover;
  const api = getApi(takeover, orchestrator);
  const [services, tasks] = await Promise.all([
    api.get<readonly Service[]>("/services"),
    api.get<readonly Task[]>("/tasks"),
  ]);
  const copies = orchestrator === "Skein" ? await api.get<readonly VolumeCopy[]>("/skein/v1/volumes?size=false") : [];
  const toSwarmId = (id = ""): string => Object.keys(state.nodes).find((swarmId) => state.ids[swarmId] === id) ?? id;
  const problems: string[] = [];
  const servicesWithReplicaNodes = state.services.map((record) => {
    const { Name } = record.spec;
    if (!usesNodeLocalData(record.spec)) return record;
    const id = services.find(({ Spec }) => Spec.Name === Name)?.ID;
    const started = tasks
      .filter(({ ServiceID, Status }) => ServiceID === id && Status.ContainerStatus?.ContainerID)
      .toSorted(
        (a, b) => Number(isRunning(a)) - Number(isRunning(b)) || Date.parse(a.CreatedAt) - Date.parse(b.CreatedAt),
      );
    const slots = { ...record.slots };
    for (const [slot, before] of Object.entries(record.slots)) {
      const task = started.findLast(({ Slot }) => `${Slot}` === slot);
      // On Swarm, consider only running tasks. Swarm's task history includes tasks from before the takeover, and the
      // nodes of those old tasks may no longer have the data.
      const isCurrent = task !== undefined && (orchestrator === "Skein" || isRunning(task));
      slots[slot] = isCurrent ? toSwarmId(task.NodeID) : before;
      const outdatedCopy = copies.find(
        ({ NodeID, Stale, Services }) => Stale && Services.includes(Name) && toSwarmId(NodeID) === slots[slot],
      );
      if (outdatedCopy !== undefined && state.phase !== "starting" && !(task !== undefined && isRunning(task)))
        problems.push(
          `service ${Name}: the copy of ${outdatedCopy.Name} on ${outdatedCopy.Hostname} is outdated. Start the service in Skein first`,
        );
    }
    const inactiveMember = takeover.members.find(
      ({ id }) => orchestrator === "Skein" && Object.values(slots).includes(id) && state.nodes[id]?.isActive === false,
    );
    problems.push(
      ...withName(`service ${Name}`, [
        describePlacementProblem({ ...record, slots }),
        inactiveMember &&
          `its data is on ${inactiveMember.hostname}, which is not active in Swarm. Move the data with \`skein service move\``,
      ]),
    );
    return { ...record, slots };
  });
  throwIfProblems(problems);
  return servicesWithReplicaNodes;
}

export function getFinishSteps(takeover: Takeover): readonly Step[] {
  const { members, manager } = takeover;
  const leave = async ({ id, engine }: Member): Promise<void> => {
    if (id !== "") await engine.post("/swarm/leave?force=true");
  };
  return [
    {
      title: "Saving Swarm's state",
      run: async () => {
        if (manager.id === "") return;
        const { DockerRootDir } = await manager.engine.get<Info & { DockerRootDir: string }>("/info");
        await manager.host.run(scripts.archiveSwarm, [DockerRootDir]);
      },
    },
    {
      title: "Removing the workers from Swarm",
      run: () =>
        runForAllItems(
          members.filter(({ isManager }) => !isManager),
          leave,
        ),
    },
    {
      title: "Removing the managers from Swarm",
      run: async () => {
        await runForAllItems(
          members.filter(({ isManager }) => isManager),
          leave,
        );
        await takeover.save({ phase: "finished", services: [], hashes: {} });
      },
    },
  ];
}

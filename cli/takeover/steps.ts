import { CliError } from "../../client/error.ts";
import type { Info, Service } from "../../model/api/responses.ts";
import { switchLabel } from "../../model/labels/takeover.ts";
import { getCliMessage, runForAllItems } from "../machine/session.ts";
import { abandonUnusedCopies } from "./import.ts";
import { createPlan, type Plan } from "./plan.ts";
import { checkSkeinNodes, prepareResumedStart, prepareReturn } from "./preflight.ts";
import { scripts } from "./scripts.ts";
import { readSnapshot, type Snapshot, secretReaderName } from "./snapshot.ts";
import { removeTemporarySettings, startServices } from "./start-services.ts";
import { hashJson } from "./state.ts";
import { dropFinishedTasks, isSkeinActive, isSwarmPaused, stopSkein, stopSwarm, waitUntilStopped } from "./switch.ts";
import { type Member, runSteps, type Step, type Takeover } from "./takeover.ts";

/** Moves the services to Skein from any phase before "skein". The preparation ends with `saveSwarmState`. */
export async function moveToSkein(takeover: Takeover, getPreparation: () => Promise<readonly Step[]>): Promise<void> {
  await discardOutdatedState(takeover);
  const isResumed = takeover.state.phase !== "swarm";
  if (isResumed) await prepareResumedStart(takeover);
  await runSteps(takeover, [...(isResumed ? [] : await getPreparation()), ...getStartSteps(takeover)]);
}

/** Returns the services to Swarm from the phases "starting", "skein" and "returning". */
export async function returnToSwarm(takeover: Takeover): Promise<void> {
  await discardOutdatedState(takeover);
  if (takeover.state.phase === "swarm") return;
  await prepareReturn(takeover);
  await runSteps(takeover, getSwitchBackSteps(takeover));
}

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
  const problems = [...plan.problems, ...(await checkSkeinNodes(takeover))];
  if (problems.length > 0) throw new CliError(problems.join("\n"));
  await abandonUnusedCopies(takeover, plan);
  // The plan has rejected the finished tasks that are likely to be stopped servers.
  const services = dropFinishedTasks(takeover, plan.services, snapshot, () => true);
  await takeover.save({ phase: "starting", services });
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

/** Returns the steps that move the services to Skein, once the state has been saved. */
function getStartSteps(takeover: Takeover): readonly Step[] {
  return [
    { title: "Stopping the services in Swarm", run: () => stopSwarm(takeover) },
    { title: "Checking that the containers have stopped", run: () => waitUntilStopped(takeover, "Swarm", "Skein") },
    { title: "Starting the services in Skein", run: () => startServices(takeover, "Skein") },
    {
      title: "Removing the temporary constraints",
      run: async () => {
        await removeTemporarySettings(takeover, "Skein");
        const services = await takeover.skein.get<readonly Service[]>("/services");
        await takeover.save({
          phase: "skein",
          hashes: Object.fromEntries(services.map(({ Spec }) => [Spec.Name, hashJson(Spec)])),
        });
        // The image is empty, so a node that cannot be reached may keep it.
        await Promise.all(
          takeover.members.map(({ host }) => host.run(scripts.removeImage, [secretReaderName]).catch(getCliMessage)),
        );
      },
    },
  ];
}

function getSwitchBackSteps(takeover: Takeover): readonly Step[] {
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
    { title: "Starting the services in Swarm", run: () => startServices(takeover, "Swarm") },
    {
      title: "Removing the temporary constraints",
      run: async () => {
        await removeTemporarySettings(takeover, "Swarm");
        await takeover.save({ phase: "swarm" });
      },
    },
  ];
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

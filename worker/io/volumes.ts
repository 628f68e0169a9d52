import { EngineError } from "../../base/docker/error.ts";
import { SkeinError } from "../../base/error.ts";
import { getNodeVolumeSources } from "../../model/labels/volume-affinity.ts";
import type { Assignments, TaskItem } from "../../model/task/assignment.ts";
import type { Engine, EngineVolume, VolumeUser } from "../engine/engine.ts";
import type { ContainerPlan } from "../engine/plan.ts";
import { label } from "../naming.ts";
import { askedOf, isPointer, suits, volumeText } from "../volume-options.ts";
import type { Log } from "./log.ts";
import { isMounted } from "./mounted.ts";

/** The task whose volumes are checked, and the plan for its container. */
interface Need {
  readonly plan: ContainerPlan;
  readonly task: TaskItem;
  readonly hostname: string;
  readonly assignments: Assignments;
}

/** The volume can get its new options only when the previous task, which still runs and uses it, has stopped. */
export class VolumeAwaited extends Error {
  override readonly name = "VolumeAwaited";
}

/** Makes sure that volumes have the options that tasks ask for, and that no data is lost over it. */
export class Volumes {
  readonly #engine: Engine;
  readonly #log: Log;

  constructor(engine: Engine, log: Log) {
    this.#engine = engine;
    this.#log = log;
  }

  /**
   * To be called before the task's container is created. Removes volumes that have other options and hold no data, so
   * that the engine creates them again as requested. Throws PRECONDITION if a volume has to stay, VolumeAwaited if it
   * can be removed once the previous task has stopped.
   */
  async renew({ plan, task, hostname, assignments }: Need): Promise<void> {
    if (task.volumeStoreId !== undefined) await this.#checkStore({ plan, task, hostname });
    for (const mount of plan.spec.ContainerSpec.Mounts ?? []) {
      const { Source: name = "" } = mount;
      const asked = askedOf(mount);
      const found = asked === undefined ? undefined : await this.#engine.volume(name);
      if (asked === undefined || found === undefined || suits(found, asked)) continue;
      const differs = `volume ${name} on node ${hostname} has ${volumeText(found)}; the service asks for ${volumeText(asked)}`;
      if (!isPointer(found)) throw refusal(`${differs}. It may hold data, so it stays as it is: ${remedy(name)}`);
      const users = found.users.filter((user) => !isOver(user, assignments));
      if (users.length > 0 && task.desiredState === "ready" && users.every((user) => isBefore(user, plan))) {
        throw new VolumeAwaited(differs);
      }
      if (users.length > 0) {
        const names = users.map((user) => user.name).join(", ");
        throw refusal(
          `${differs}. It cannot change while containers have it (${names}): remove them first, or ${other}`,
        );
      }
      await this.#remove(name, found);
      this.#log("info", "a volume is made anew, with other options", { volume: name, reason: differs });
    }
  }

  /** For a task that follows its data. Throws PRECONDITION if the task would start without the data, or corrupt it. */
  async #checkStore({ plan, task, hostname }: Omit<Need, "assignments">): Promise<void> {
    if (task.volumeStoreId !== (await this.#engine.volumeStore.id())) {
      throw refusal(`node ${hostname} has another Docker data directory than the one with the task's volume data`);
    }
    // A host that lost its state and joined again still runs the containers of its previous node id.
    const isLeftOver = ({ state, labels }: VolumeUser): boolean =>
      state === "running" &&
      label.managed in labels &&
      label.taskId in labels &&
      labels[label.nodeId] !== plan.labels[label.nodeId];
    for (const name of getNodeVolumeSources(plan.spec)) {
      const user = (await this.#engine.volume(name))?.users.find(isLeftOver);
      if (user === undefined) continue;
      const cause = `volume ${name} on node ${hostname} is still used by a task of the host's previous node id`;
      throw refusal(`${cause}: run "docker stop ${user.name}" on that node`);
    }
  }

  async #remove(name: string, { users, folder }: EngineVolume): Promise<void> {
    // These containers will not run again, and were kept only for their logs.
    for (const { id } of users) await this.#engine.remove(id);
    // The engine deletes everything in the folder. After a restart it may not know that a server's files are still
    // mounted there, and would delete those.
    if (await isMounted(folder)) {
      throw new EngineError("conflict", `volume ${name} cannot change: something is still mounted on ${folder}`);
    }
    await this.#engine.removeVolume(name);
  }
}

const other = "give the service's volume another name";

function remedy(name: string): string {
  return `${other}, or remove this one with "docker volume rm ${name}" on that node when nobody needs its data`;
}

/** Whether the container will never run again: it has ended, or its task was given up before the start. */
function isOver({ state, labels }: VolumeUser, assignments: Assignments): boolean {
  if (state === "running" || !(label.managed in labels) || !(label.taskId in labels)) return false;
  const item = assignments.get(`task/${labels[label.taskId]}`);
  const isWanted = item?.kind === "task" && item.desiredState !== "shutdown" && item.desiredState !== "remove";
  return state === "exited" || !isWanted;
}

/** Whether the container is of the task that the planned one replaces: same service, same slot or node. */
function isBefore({ labels }: VolumeUser, plan: ContainerPlan): boolean {
  const isOfService = labels[label.serviceId] === plan.labels[label.serviceId];
  return isOfService && placeIn(labels[label.taskName]) === placeIn(plan.labels[label.taskName]);
}

/** "web.1" of "web.1.id". */
function placeIn(taskName = ""): string {
  return taskName.slice(0, taskName.lastIndexOf("."));
}

function refusal(reason: string): SkeinError {
  return new SkeinError("PRECONDITION", { reason });
}

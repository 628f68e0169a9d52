import { asArray, asString, getField } from "../../../base/json.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import type { Labels } from "../../../model/cluster/meta.ts";
import type { View } from "../../../model/cluster/view.ts";
import { getEngineImageName, isEngineImageName } from "../../../model/image/engine-name.ts";
import { findTaskImage } from "../../../model/image/lookup.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import type { Network } from "../../../model/network/network.ts";
import { getRequestedService } from "../../../model/release/hold.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";
import { asId } from "../../../model/shared/id.ts";
import type { Task } from "../../../model/task/task.ts";
import { isNamedAfter, listStacks } from "../../authz/rbac/stack-owner.ts";
import { belongsToOwnStack, isVisible, VisibleView } from "../../authz/rbac/visible-view.ts";
import { getSwarmId } from "../network/lookup.ts";

/** Labels that Skein sets on the containers of tasks. */
const taskLabel = "com.docker.swarm.task.id";
const serviceLabel = "com.docker.swarm.service.id";

/**
 * Decides which engine objects a caller may see. Ownership is read from the cluster state, because engines have no
 * concept of stacks and a service can set arbitrary container labels.
 */
export class VisibleObjects {
  readonly caller: Caller;
  readonly #rows: () => View | undefined;

  /**
   * `rows` returns the cluster state, or undefined on a worker. A worker does not need the cluster state, because a
   * caller on a worker can see either every stack or none.
   */
  constructor(caller: Caller, rows: () => View | undefined) {
    this.caller = caller;
    this.#rows = rows;
  }

  /** Whether there are objects that the caller must not see. */
  get hasHiddenObjects(): boolean {
    return this.caller.stacks !== undefined;
  }

  getTask(labels: Labels): Task | undefined {
    return this.#rows()?.task(asId(labels[taskLabel] ?? ""));
  }

  getNetwork(id: string): Network | undefined {
    return this.#rows()?.network(asId(id));
  }

  hasTask(id: string): boolean {
    return this.hasContainer({ [taskLabel]: id });
  }

  hasContainer(labels: Labels): boolean {
    if (!this.hasHiddenObjects) return true;
    if (labels[taskLabel] === undefined) return false; // A container without a task label is a standalone container.
    const task = this.getTask(labels);
    if (task !== undefined) return isVisible(this.caller, "task", task);
    const service = this.#rows()?.service(asId(labels[serviceLabel] ?? ""));
    if (service !== undefined) return isVisible(this.caller, "service", service);
    // The service has been removed, so use the container's labels to determine the stack. This case occurs for the last
    // events of a container.
    return belongsToOwnStack(this.caller, labels);
  }

  hasNetwork(network: unknown): boolean {
    if (!this.hasHiddenObjects) return true;
    const id = getSwarmId(network);
    if (id !== "") return this.#isVisibleNetwork(this.getNetwork(id));
    const stack = getField(getField(network, "Labels"), stackLabel);
    return stack === undefined || this.#isOwnStack(stack);
  }

  /** A swarm network has the same name on every engine. */
  hasNetworkNamed(name: string): boolean {
    const network = this.#rows()?.networkByName(name);
    return !this.hasHiddenObjects || network === undefined || this.#isVisibleNetwork(network);
  }

  hasVolume(volume: unknown): boolean {
    if (!this.hasHiddenObjects) return true;
    const stack = getField(getField(volume, "Labels"), stackLabel);
    return stack === undefined ? this.hasVolumeNamed(asString(getField(volume, "Name"))) : this.#isOwnStack(stack);
  }

  hasVolumeNamed(name: string): boolean {
    const { stacks } = this.caller;
    const rows = this.#rows();
    if (stacks === undefined) return true;
    if (rows === undefined) return false;
    const all = listStacks(rows);
    return stacks.some((stack) => isNamedAfter(stack, name, all));
  }

  /** Returns the names that engines use for the images of the caller's services. */
  getVisibleImageNames(): ReadonlySet<string> {
    const rows = this.#rows();
    if (rows === undefined) return new Set();
    const services = [...new VisibleView(this.caller, rows).services()].map(getRequestedService);
    const getNames = ({
      spec: { TaskTemplate: spec, Labels: serviceLabels },
    }: ConfiguredService): readonly string[] => {
      const { Image } = spec.ContainerSpec;
      const stored = findTaskImage(rows, { spec, serviceLabels });
      // Ignore the internal names that images from the cluster's image store have on an engine. Otherwise a deployer
      // could see another stack's image by putting its internal name into a service spec.
      const names = toEngineImageNames(Image).filter((name) => !isEngineImageName(name));
      return stored === undefined ? names : [...names, getEngineImageName(Image, stored.id)];
    };
    return new Set(services.flatMap(getNames));
  }

  #isVisibleNetwork(network: Network | undefined): boolean {
    return network !== undefined && isVisible(this.caller, "network", network);
  }

  #isOwnStack(stack: unknown): boolean {
    return this.caller.stacks?.includes(asString(stack)) === true;
  }
}

/** Returns all tags and digests of an engine image. */
export function getImageNames(image: unknown): readonly string[] {
  return [...asArray(getField(image, "RepoTags")), ...asArray(getField(image, "RepoDigests"))].map(asString);
}

/** Returns "nginx:1" and "nginx@sha256:…" for "docker.io/library/nginx:1@sha256:…". */
function toEngineImageNames(reference: string): readonly string[] {
  const [tagged = "", digest] = reference.replace(/^(?:index\.)?docker\.io\/(?:library\/)?/, "").split("@");
  const name = tagged.replace(/:[^:/]*$/, "");
  return [name === tagged ? `${name}:latest` : tagged, ...(digest === undefined ? [] : [`${name}@${digest}`])];
}

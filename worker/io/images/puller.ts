import { getRegistry } from "../../../model/service/registry-auth.ts";
import type { TaskSpec } from "../../../model/service/spec.ts";
import { isSame } from "../../../model/service/spec-equality.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import type { Engine } from "../../engine/engine.ts";
import { type Backoff, RateLimits } from "./rate-limits.ts";
import { type PullWaiter, SharedPull } from "./shared-pull.ts";

interface PullOptions extends PullWaiter {
  readonly stallMs: number;
}

/**
 * Runs at most one pull at a time for each combination of image and credentials, and tracks the registries' rate
 * limits.
 */
export class ImagePuller {
  readonly #engine: Engine;
  readonly #onNewImage: (id: string) => void;
  readonly #runningPulls = new Map<string, { readonly pull: SharedPull; readonly spec: TaskSpec }>();
  readonly #rateLimits = new RateLimits();

  constructor(engine: Engine, onNewImage: (id: string) => void) {
    this.#engine = engine;
    this.#onNewImage = onNewImage;
  }

  /** Returns the active rate limit backoff for the task's registry, or undefined if the registry may be contacted. */
  backoffFor(task: TaskItem): Backoff | undefined {
    return this.#rateLimits.active(getRateLimitKey(task));
  }

  /**
   * Pulls the task's image, or joins a pull that is already in progress. Resolves once the node has the image that the
   * tag points to for this version of the service.
   */
  async pull(task: TaskItem, localId: string | undefined, options: PullOptions): Promise<void> {
    const image = task.spec.ContainerSpec.Image;
    const key = `${image} ${task.registryAuth ?? ""}`;
    const found = this.#runningPulls.get(key);
    const runningPull = found === undefined || found.pull.isOver ? this.#start(key, task, localId, options) : found;
    // The pull in progress may have looked up the tag for a different task spec, and the tag may point to a newer image
    // by now. In that case, pull again after the current pull finishes.
    const isOutdated = runningPull.pull.hasResponse && !image.includes("@") && !isSame(runningPull.spec, task.spec);
    await runningPull.pull.join(options);
    if (isOutdated) await this.pull(task, await this.#engine.imageId(image), options);
  }

  #start(key: string, task: TaskItem, localId: string | undefined, { stallMs }: PullOptions) {
    const { spec, registryAuth } = task;
    const image = spec.ContainerSpec.Image;
    const pull = new SharedPull({
      stallMs,
      run: async (request) => {
        try {
          await this.#engine.pull(image, { ...request, registryAuth });
        } catch (error) {
          this.#rateLimits.recordFailure(getRateLimitKey(task), error);
          throw error;
        }
        this.#rateLimits.recordSuccess(getRateLimitKey(task));
        const id = await this.#engine.imageId(image);
        if (id !== undefined && id !== localId) this.#onNewImage(id);
      },
    });
    const runningPull = { pull, spec };
    const remove = (): void => void (this.#runningPulls.get(key) === runningPull && this.#runningPulls.delete(key));
    this.#runningPulls.set(key, runningPull);
    pull.done.then(remove, remove);
    return runningPull;
  }
}

function getRateLimitKey({ spec, registryAuth = "" }: TaskItem): string {
  return `${getRegistry(spec.ContainerSpec.Image)} ${registryAuth}`;
}

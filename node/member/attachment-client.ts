import { getErrorMessage } from "../../base/error.ts";
import { abortable } from "../../base/io/abortable.ts";
import type { Attachment, AttachmentRequest } from "../../manager/api/backend.ts";
import { callLeader, type LeaderCallSettings } from "../../manager/io/rpc/calls.ts";
import type { PortConfig } from "../../model/service/spec.ts";
import { SkeinError } from "../../model/shared/error.ts";
import { asId, type ServiceId } from "../../model/shared/id.ts";
import type { AttachedTask, StandaloneContainer } from "../../model/task/attached-task.ts";
import { dispatcher } from "../../proto/rpc.ts";
import type { Logger } from "../log.ts";
import type { WorkerHandle } from "./worker-handle.ts";

export interface AttachmentClientOptions {
  /** Returns the running worker, or undefined before it has started. */
  readonly worker: () => WorkerHandle | undefined;
  /** Waits for any worker restart in progress. The worker is restarted when autolock is enabled or disabled. */
  readonly waitForWorkerRestart: () => Promise<void>;
  readonly leaderCall: (signal: AbortSignal) => LeaderCallSettings;
  readonly log: Logger;
}

const detachTimeoutMs = 10_000;

/** Attaches this node's standalone containers to swarm networks. */
export class AttachmentClient {
  readonly #options: AttachmentClientOptions;

  constructor(options: AttachmentClientOptions) {
    this.#options = options;
  }

  /** Requests addresses and DNS names from the leader, and waits until the worker has set up the networks. */
  async attach(request: AttachmentRequest, signal: AbortSignal): Promise<Attachment> {
    await abortable(this.#options.waitForWorkerRestart(), signal);
    const worker = this.#options.worker();
    if (worker === undefined) throw new SkeinError("MANAGER_STARTING", {});
    const document = Buffer.from(JSON.stringify(request));
    const response = await callLeader(dispatcher.attach, { request: document }, this.#options.leaderCall(signal));
    const [id, taskId] = [asId<"service">(response.id ?? ""), asId<"task">(response.taskId ?? "")];
    try {
      const targets = request.Networks.map(({ Target }) => Target);
      const portCount = request.Phase === "start" ? (request.Bindings?.length ?? 0) : 0;
      const expectedAttachment = request.Id === undefined ? undefined : { targets, portCount };
      const { networking } = await worker.attachedTask(taskId, expectedAttachment, signal);
      return { id, taskId, networking };
    } catch (error) {
      if (id !== request.Id) await this.detach(id);
      throw error;
    }
  }

  /**
   * Releases an attachment's addresses and DNS names. If there is no leader, the managers release them later, after the
   * node has reported that the container no longer exists.
   */
  async detach(id: ServiceId): Promise<void> {
    const { leaderCall, log } = this.#options;
    try {
      // Uses its own timeout instead of the client's abort signal, because the client that requested the attachment may
      // have disconnected.
      await callLeader(dispatcher.detach, { id }, leaderCall(AbortSignal.timeout(detachTimeoutMs)));
    } catch (error) {
      log.info("failed to release network attachment; the managers will release it later", {
        error: getErrorMessage(error),
      });
    }
  }

  async attachmentOf(container: StandaloneContainer, signal: AbortSignal): Promise<AttachedTask | undefined> {
    await abortable(this.#options.waitForWorkerRestart(), signal);
    return await this.#options.worker()?.attachmentOf(container, signal);
  }

  async reportContainer(container: StandaloneContainer): Promise<void> {
    await this.#options.worker()?.reportContainer(container);
  }

  hostPorts(): ReadonlyMap<string, readonly PortConfig[]> {
    return this.#options.worker()?.hostPorts() ?? new Map();
  }
}

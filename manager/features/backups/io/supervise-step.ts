import { assertPresent } from "../../../../base/assert.ts";
import { getErrorMessage } from "../../../../base/error.ts";
import type { BackupCommand } from "../../../../model/backup/command.ts";
import type { JobPoll, JobReport } from "../../../../model/backup/job.ts";
import type { BackupRun } from "../../../../model/backup/run.ts";
import { getFilterTags } from "../../../../model/backup/stored-backup.ts";
import type { BackupTarget, RepositoryAccess } from "../../../../model/backup/target.ts";
import type { NodeClient } from "../../../../model/node/query.ts";
import { backupJobQuery } from "../../../../model/parse/node-queries.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import type { Job, LeaderPort } from "../../../io/controller/controller.ts";
import { listExpiredLeases, listRemovedHosts } from "./left-locks.ts";
import { getRepositoryAccess, listSnapshots } from "./repository.ts";
import { sendClusterState } from "./send-state.ts";

/**
 * The maximum duration of a long poll to a node. For a backup or restore that a user started manually, progress is also
 * stored at this interval.
 */
const pollWaitMs = 2_000;
const pollDelayMs = 250;
const retryMs = 2_000;

/**
 * Polls the node for the result of the backup run's current step, and submits that result. Polling continues if the
 * node reconnects.
 */
export class StepPoller implements Job {
  readonly key: string;
  readonly repeatMs = pollDelayMs;
  readonly failure = "failed to poll a backup job; retrying";
  readonly logFields: { readonly run: string };
  readonly getRetryMs = (): number => retryMs;
  readonly #port: LeaderPort;
  readonly #run: BackupRun;
  readonly #nodeId: NodeId;
  /**
   * The node session over which the cluster state was last sent. If the node restarts, it has a new session and the
   * state must be sent again.
   */
  #stateSentTo: NodeClient | undefined;

  constructor(port: LeaderPort, run: BackupRun) {
    this.key = `${run.job?.id ?? run.id} ${run.nodeId}`;
    this.logFields = { run: run.id };
    this.#port = port;
    this.#run = run;
    this.#nodeId = assertPresent(run.nodeId, "the node assigned to an active backup run");
  }

  async run(signal: AbortSignal): Promise<void> {
    const command = await this.#poll(signal);
    if (command !== undefined) await this.#port.submit(command, signal);
  }

  /** Returns the command that records the node's reply, or undefined if there is nothing to record. */
  async #poll(signal: AbortSignal): Promise<BackupCommand | undefined> {
    const { step } = this.#run;
    const client = this.#port.queryClientOf(this.#nodeId);
    // A session lists no topics until the node's first message arrives.
    if (client === undefined || !backupJobQuery.isSupportedBy(client)) return undefined;
    // Only the node may fail the install step, because the leader cannot determine whether the volumes were left in a
    // usable state.
    const canFail = step !== "install";
    try {
      return await this.#queryNode(client, signal);
    } catch (error) {
      // A closed session has no supported topics. The job keeps running on the node, and its result is fetched over the
      // next session.
      if (!backupJobQuery.isSupportedBy(client)) return undefined;
      if (!canFail || signal.aborted) throw error;
      return this.#toFailure(getErrorMessage(error));
    }
  }

  async #queryNode(client: NodeClient, signal: AbortSignal): Promise<BackupCommand | undefined> {
    const { id, job, service, target, repository: path } = this.#run;
    if (job === undefined) {
      const query = { target, path, tags: getFilterTags(service?.name), nodeId: this.#nodeId };
      return { kind: "reportSnapshots", id, result: { snapshots: await listSnapshots(this.#port, query, signal) } };
    }
    if (job.spec.kind === "state" && this.#stateSentTo !== client) {
      // The job was assigned to the previous leader. Do nothing, because the job is about to be restarted on this
      // leader's node.
      if (this.#nodeId !== this.#port.self) return undefined;
      await sendClusterState({ ...this.#port, signal }, client, { jobId: job.id, key: this.#getTarget().key });
      this.#stateSentTo = client;
    }
    const view = this.#port.view();
    const poll: JobPoll = {
      id: job.id,
      repository: this.#getAccess(),
      waitMs: pollWaitMs,
      removedHosts: listRemovedHosts(view, this.#run),
      expiredLeases: listExpiredLeases(view, this.#run, this.#port.getPlanningTime()),
    };
    const report = await backupJobQuery.send(client, poll, signal);
    return this.#shouldStoreProgress(report) ? { kind: "reportBackupJob", id, jobId: job.id, report } : undefined;
  }

  /**
   * Whether to store the job's progress. The progress of a scheduled run is not stored, because no client is waiting
   * for it and each update costs a Raft entry.
   */
  #shouldStoreProgress({ state, message, isLocked = false }: JobReport): boolean {
    const { id, isScheduled } = this.#run;
    const { waitingFor, isLocked: wasLocked = false } = this.#port.view().get("backupRun", id) ?? {};
    return state !== "running" || isScheduled !== true || message !== waitingFor || isLocked !== wasLocked;
  }

  #toFailure(error: string): BackupCommand {
    const { id, job } = this.#run;
    return job === undefined
      ? { kind: "reportSnapshots", id, result: { error } }
      : { kind: "reportBackupJob", id, jobId: job.id, report: { state: "failed", error } };
  }

  #getTarget(): BackupTarget {
    return assertPresent(this.#port.view().backupTarget(this.#run.target), "the target of an unfinished backup run");
  }

  #getAccess(): RepositoryAccess {
    const { backup, repository: path } = this.#run;
    if (backup?.restorePoint !== undefined) return { targetUrl: "", path, password: "", credentials: {} };
    return getRepositoryAccess(this.#getTarget(), this.#run.repository);
  }
}

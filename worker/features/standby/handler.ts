import type { Duplex } from "node:stream";
import { abortable } from "../../../base/io/abortable.ts";
import { KeyedQueue } from "../../../base/io/keyed-queue.ts";
import { precondition, SkeinError } from "../../../model/shared/error.ts";
import { getStorageName } from "../../../model/shared/standby-storage.ts";
import type {
  StandbyDataRequest,
  StandbyExportRequest,
  StandbyOperation,
} from "../../../model/volume/standby-protocol.ts";
import type { FeatureHost, SeedRequest, StandbyCopyReader } from "../../io/feature.ts";
import { writeArchive } from "../../io/volumes/archive.ts";
import type { PauseLeases } from "../../io/volumes/pause-leases.ts";
import { RestorePointKeeper } from "./restore-points.ts";
import { StandbySource } from "./source.ts";
import { StandbyTarget } from "./target.ts";

type HandlerHost = Pick<
  FeatureHost,
  "engine" | "installer" | "channels" | "clock" | "isRestoringVolume" | "pullImage" | "keepRestorePoint" | "log"
>;

/** A node uses either `source` or `target`. */
interface StandbyState {
  readonly source: StandbySource;
  readonly target: StandbyTarget;
  /** Aborts the incoming transfers. */
  transfers: AbortController;
  /** The running exports and backups of the copy, with their results. */
  readonly exports: Map<AbortController, Promise<unknown>>;
}

/** Runs this node's part of refreshes and failovers (see model/volume/standby-protocol.ts). */
export class StandbyHandler {
  readonly #host: HandlerHost;
  readonly #leases: PauseLeases;
  readonly #states = new Map<string, StandbyState>();
  readonly #queue = new KeyedQueue();

  constructor(host: HandlerHost, leases: PauseLeases) {
    this.#host = host;
    this.#leases = leases;
  }

  async run(operation: StandbyOperation, signal: AbortSignal): Promise<unknown> {
    // A pull can take long, and must not delay a failover.
    if (operation.kind === "pull") return await this.#host.pullImage(operation.task, signal).then(() => null);
    if (["install", "revert", "remove"].includes(operation.kind)) this.#abortExports(operation.id);
    return await this.#runExclusively(operation.id, signal, (state) => this.#dispatch(state, operation, signal));
  }

  receive(request: StandbyDataRequest, stream: Duplex, outer: AbortSignal): Promise<void> {
    const { target, transfers } = this.#getState(request.id);
    const signal = AbortSignal.any([outer, transfers.signal]);
    const close = (): void => void stream.destroy();
    signal.addEventListener("abort", close, { once: true });
    return this.#queue
      .run(request.id, signal, () => target.receive(request, stream, signal))
      .finally(() => signal.removeEventListener("abort", close));
  }

  export({ id, name }: StandbyExportRequest, stream: Duplex, outer: AbortSignal): Promise<void> {
    const find = (target: StandbyTarget) => target.findCopy(name);
    return this.#read(id, outer, find, (directory, signal) => writeArchive(directory, stream, signal));
  }

  readonly readCopy: StandbyCopyReader = ({ id, names }, outer, work) =>
    this.#read(id, outer, (target, signal) => target.findIntactVolumes(names, signal), work);

  /** Refreshes wait for `work`, because they would overwrite its files. A failover or a move aborts it. */
  async #read<Files, Result>(
    id: string,
    outer: AbortSignal,
    find: (target: StandbyTarget, signal: AbortSignal) => Promise<Files>,
    work: (files: Files, signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    const { target, exports } = this.#getState(id);
    const controller = new AbortController();
    const signal = AbortSignal.any([outer, controller.signal]);
    const result = this.#queue.run(id, signal, async () => {
      const written = work(await find(target, signal), signal);
      exports.set(controller, Promise.allSettled([written]));
      return { written };
    });
    const [outcome] = await Promise.allSettled([(await result).written]);
    exports.delete(controller);
    signal.throwIfAborted();
    if (outcome.status === "rejected") throw outcome.reason;
    return outcome.value;
  }

  #abortExports(id: string): void {
    for (const controller of this.#getState(id).exports.keys())
      controller.abort(precondition("the transfer was interrupted, because the standby copy is being used or removed"));
  }

  seed(request: SeedRequest, signal: AbortSignal): Promise<void> {
    this.#abortExports(request.standbyId);
    return this.#runExclusively(request.standbyId, signal, ({ target }) => target.seed(request, signal));
  }

  async stop(): Promise<void> {
    await this.#queue.idle();
    for (const { source } of this.#states.values()) await source.suspend();
  }

  /** Ends the incoming transfers first. A transfer from a failed source could otherwise block a failover for minutes. */
  #runExclusively<Result>(id: string, signal: AbortSignal, work: (state: StandbyState) => Promise<Result>) {
    const state = this.#getState(id);
    state.transfers.abort();
    state.transfers = new AbortController();
    return this.#queue.run(id, signal, () => work(state));
  }

  async #dispatch(
    { source, target, exports }: StandbyState,
    operation: StandbyOperation,
    signal: AbortSignal,
  ): Promise<unknown> {
    switch (operation.kind) {
      case "stage":
        return await source.stage(operation, signal);
      case "capture":
        return await source.capture(operation, signal);
      case "send":
        return await source.send(operation, signal);
      case "confirm":
        return await target.confirm(operation, signal);
      case "open": {
        await abortable(Promise.all(exports.values()), signal);
        const { names, seedId: standbyId } = operation;
        if (standbyId !== undefined)
          await target.prefill(names, (name, directory) => this.seed({ standbyId, name, directory }, signal));
        return await target.open(operation, signal);
      }
      case "publish":
        return await target.publish(operation, signal);
      case "install":
        return await target.install(operation, signal);
      case "revert":
        return await target.revert(operation);
      case "remove": {
        // The source may have lost data since the last refresh, and the successor's first copy cannot notice that.
        const reason = operation.history && (await target.keepCopy(operation.history, "replacement", signal));
        if (reason !== undefined) this.#host.log("warn", "failed to store a restore point", { reason });
        this.#states.delete(operation.id);
        await this.#host.engine.removeVolume(getStorageName(operation.id));
        return null;
      }
      default:
        throw new SkeinError("NOT_IMPLEMENTED", { reason: "unknown standby operation: upgrade skeind on the node" });
    }
  }

  #getState(id: string): StandbyState {
    const state = this.#states.get(id) ?? {
      source: new StandbySource(this.#host, this.#leases),
      target: new StandbyTarget(this.#host.engine, id, this.#host.installer, new RestorePointKeeper(this.#host)),
      transfers: new AbortController(),
      exports: new Map(),
    };
    this.#states.set(id, state);
    return state;
  }
}

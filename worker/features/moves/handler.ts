import { KeyedQueue } from "../../../base/io/keyed-queue.ts";
import type { Topics } from "../../../model/node/query.ts";
import { moveProgressQuery } from "../../../model/parse/node-queries.ts";
import { volumeRemovalQuery } from "../../../model/parse/volume-removal.ts";
import { volumeRevertQuery } from "../../../model/parse/volume-revert.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { type ImportRequest, importChannel } from "../../../model/volume/import-protocol.ts";
import {
  type DataRequest,
  exportChannel,
  initialMoveProgress,
  type MoveOperation,
  moveDataChannel,
  moveOperationChannel,
} from "../../../model/volume/move-protocol.ts";
import type { FeatureHost } from "../../io/feature.ts";
import type { ChannelHandlers } from "../../io/session/channels.ts";
import { createCloseSignal, serveOperations } from "../../io/session/operation-channel.ts";
import { exportVolume } from "./export-volume.ts";
import { importVolume } from "./import-volume.ts";
import { createMoveQueries } from "./queries.ts";
import { removeVolume } from "./remove-volume.ts";
import { revertVolumes } from "./revert-volumes.ts";
import { MoveSource } from "./source.ts";
import { MoveTarget, type TargetHost } from "./target.ts";

type MoveHandlerOptions = TargetHost & Pick<FeatureHost, "channels" | "isRestoringVolume">;

/**
 * The source node discards the state of a volume move after the move has been idle for this long. A timeout is needed
 * because the source node is not notified when a move ends.
 */
const idleTimeoutMs = 10 * 60_000;

/** Runs this node's part of volume moves (see model/volume/move-protocol.ts). */
export class VolumeMoveHandler {
  readonly topics: Topics;
  readonly channelHandlers: ChannelHandlers = {
    [moveOperationChannel]: serveOperations<MoveOperation>("a volume move", (operation, signal) =>
      this.#queue.run(operation.kind === "expire" ? operation.name : operation.moveId, signal, () =>
        this.#run(operation, signal),
      ),
    ),
    [exportChannel]: async ({ body, isFromManager }, stream, signal) => {
      if (!isFromManager) throw new SkeinError("FORBIDDEN", { reason: "only a manager may export a volume" });
      const name = String(body);
      this.#rejectRestoring([name]);
      await exportVolume(this.#options.engine, name, stream, AbortSignal.any([signal, createCloseSignal(stream)]));
    },
    [importChannel]: async ({ body, isFromManager }, stream, signal) => {
      if (!isFromManager) throw new SkeinError("FORBIDDEN", { reason: "only a manager may import a volume" });
      const request = body as ImportRequest; // The cast is safe because a manager serialized the same type.
      this.#rejectRestoring([request.name]);
      const closeSignal = AbortSignal.any([signal, createCloseSignal(stream)]);
      const result = await this.#queue.run(`import ${request.name}`, closeSignal, () =>
        importVolume(this.#options, request, stream, closeSignal),
      );
      stream.write(JSON.stringify(result));
    },
    [moveDataChannel]: ({ body }, stream, signal) => {
      // The leader has validated `moveId` and `name`. The other fields need no validation, because they are only
      // compared with constants.
      const request = body as DataRequest;
      const closeSignal = AbortSignal.any([signal, createCloseSignal(stream)]);
      return this.#queue.run(request.moveId, closeSignal, () => this.#target.receive(request, stream, closeSignal));
    },
  };
  readonly #options: MoveHandlerOptions;
  readonly #target: MoveTarget;
  readonly #sources = new Map<string, { readonly source: MoveSource; timer?: NodeJS.Timeout }>();
  /** A canceled operation's rsync process must exit before the next operation touches the files. */
  readonly #queue = new KeyedQueue();

  constructor(options: MoveHandlerOptions) {
    this.#options = options;
    this.topics = {
      ...createMoveQueries(options.engine),
      ...volumeRemovalQuery.handle(async (request) =>
        options.isRestoringVolume(request.name)
          ? ["a restore is writing to it"]
          : await removeVolume(options.engine, request),
      ),
      ...volumeRevertQuery.handle((request) =>
        this.#queue.run(volumeRevertQuery.topic, new AbortController().signal, () => revertVolumes(options, request)),
      ),
      ...moveProgressQuery.handle(async (moveId) => this.#sources.get(moveId)?.source.progress ?? initialMoveProgress),
    };
    this.#target = new MoveTarget(options);
  }

  /** Resolves when all operations have finished. Operations are canceled when the session ends. */
  async idle(): Promise<void> {
    await this.#queue.idle();
  }

  #rejectRestoring(names: readonly string[]): void {
    // A node finishes replacing a volume's data even after the restore has timed out.
    const busyVolume = names.find((name) => this.#options.isRestoringVolume(name));
    if (busyVolume !== undefined)
      throw new SkeinError("PRECONDITION", {
        reason: `volume ${busyVolume} is still being restored: retry when its task has started`,
      });
  }

  #run(operation: MoveOperation, signal: AbortSignal): Promise<unknown> {
    if ("names" in operation && !this.#options.installer.isUnfinished(operation.moveId))
      this.#rejectRestoring(operation.names);
    switch (operation.kind) {
      case "inspect":
        return this.#withSource(operation.moveId, (source) => source.inspect(operation, signal));
      case "copy":
        return this.#withSource(operation.moveId, (source) => source.copy(operation, signal));
      case "verify":
        return this.#withSource(operation.moveId, (source) => source.verify(operation, signal));
      case "prepare":
        return this.#target.prepare(operation, signal);
      case "install":
        return this.#target.install(operation, signal);
      case "discard":
        return this.#target.discard(operation, signal);
      case "expire":
        return this.#target.expire(operation, signal);
      default:
        throw new SkeinError("NOT_IMPLEMENTED", {
          reason: "unknown step of a volume move: upgrade skeind on the node",
        });
    }
  }

  async #withSource(moveId: string, work: (source: MoveSource) => Promise<unknown>): Promise<unknown> {
    const entry = this.#sources.get(moveId) ?? { source: new MoveSource(this.#options.engine, this.#options.channels) };
    this.#sources.set(moveId, entry);
    clearTimeout(entry.timer);
    try {
      return await work(entry.source);
    } finally {
      entry.timer = setTimeout(() => this.#sources.delete(moveId), idleTimeoutMs).unref();
    }
  }
}

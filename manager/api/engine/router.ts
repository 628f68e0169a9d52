import { asString, getField } from "../../../base/json.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import type { NodeId } from "../../../model/shared/id.ts";
import type { Call, ClusterClient } from "../call.ts";
import { tryCluster } from "../forwarding/try-cluster.ts";
import { createEngine, type Engine } from "./engine.ts";
import { ExecStreams } from "./exec-streams.ts";
import { restrictEngine } from "./restricted-engine.ts";
import { restrictTarget } from "./restricted-target.ts";
import { type EngineTarget, normalizeUrl, targetUrlPattern } from "./target.ts";
import { VisibleObjects } from "./visible-objects.ts";

/**
 * The maximum number of exec sessions whose node ID is cached. Most sessions need their cache entry only briefly, for
 * three or four requests. Only interactive shells need the entry for longer.
 */
const maxExecSessions = 1_000;

interface RouterContext extends ClusterClient {
  /** This node's engine. */
  readonly engine: Engine;
}

/**
 * Finds the engine that has a container: the local engine or, on a manager, the engine of the node that runs the task.
 * This makes `docker exec`, `logs`, `cp` and similar commands work for every task from any manager.
 */
export class EngineRouter {
  readonly execStreams = new ExecStreams();
  readonly #context: RouterContext;
  readonly #remoteEngines = new Map<NodeId, Engine>();
  /**
   * Maps each exec session created through this node to the node that runs it. Entries are in least recently used
   * order.
   */
  readonly #sessions = new Map<string, NodeId>();

  constructor(context: RouterContext) {
    this.#context = context;
  }

  /**
   * Throws UNAVAILABLE if the local engine does not respond, and NOT_FOUND or FORBIDDEN if the caller may not see or
   * use the container.
   */
  async resolveTarget(url: string, caller: Caller, signal: AbortSignal): Promise<EngineTarget> {
    const objects = this.#getVisibleObjects(caller);
    const target =
      caller.role === "admin"
        ? await this.#resolveTarget(url, objects, signal)
        : await restrictTarget(await this.#resolveTarget(normalizeUrl(url), objects, signal), objects, signal);
    await this.execStreams.checkInspection(target, signal);
    return target;
  }

  /** Returns the local engine, restricted to the caller's permissions. */
  getLocalEngine(caller: Caller): Engine {
    const { engine } = this.#context;
    return caller.role === "admin" ? engine : restrictEngine(engine, this.#getVisibleObjects(caller));
  }

  #getVisibleObjects(caller: Caller): VisibleObjects {
    return new VisibleObjects(caller, () => this.#context.node.appliedRows());
  }

  async #resolveTarget(url: string, objects: VisibleObjects, signal: AbortSignal): Promise<EngineTarget> {
    const local = { engine: this.#context.engine, url };
    const [, version = "", noun, key = "", rest = ""] = targetUrlPattern.exec(url) ?? [];
    if (noun === undefined) return local;
    await this.#context.node.waitUntilSettled();
    if (!this.#context.node.state().hasLeader) return local;
    if (noun === "exec") {
      const nodeId = this.#sessions.get(key);
      if (nodeId === undefined) return local;
      this.recordSession(key, nodeId);
      return { engine: this.#getEngine(nodeId), url, nodeId };
    }
    if ((await this.#context.engine.get(`/containers/${key}/json`, signal)).status !== 404) return local;
    const path = `/skein/v1/containers/${key}`;
    const clusterResult = await tryCluster(this.#context, createInternalCall(path, signal));
    const [nodeId, id] = [
      getField(clusterResult.value, "NodeID") as NodeId,
      asString(getField(clusterResult.value, "ID")),
    ];
    if (clusterResult.unreachableError !== undefined) throw clusterResult.unreachableError;
    if (clusterResult.status !== 200) return local; // The managers cannot find the container either, so let the local engine return 404.
    // Treat another stack's task like a task that does not exist. An error from its node would reveal the task.
    if (!objects.hasTask(asString(getField(clusterResult.value, "TaskID")))) return local;
    const containerTarget = { engine: local.engine, url: `${version}/containers/${id}${rest}` };
    // The container may still be on this node. That happens if the client used a task name, which Docker Engine does
    // not recognize.
    return nodeId === this.#context.node.state().nodeId
      ? containerTarget
      : { ...containerTarget, engine: this.#getEngine(nodeId), nodeId };
  }

  /** Records the node of an exec session and marks the session as recently used. */
  recordSession(session: string, nodeId: NodeId): void {
    this.#sessions.delete(session);
    const [oldest] = this.#sessions.keys();
    if (oldest !== undefined && this.#sessions.size >= maxExecSessions) this.#sessions.delete(oldest);
    this.#sessions.set(session, nodeId);
  }

  #getEngine(nodeId: NodeId): Engine {
    const engine = this.#remoteEngines.get(nodeId) ?? createEngine(() => this.#context.node.connectToEngine(nodeId));
    this.#remoteEngines.set(nodeId, engine);
    return engine;
  }
}

function createInternalCall(path: string, signal: AbortSignal): Call {
  const caller = { name: "skeind", role: "admin" } as const;
  const defaults = { params: {}, query: new URLSearchParams(), headers: {}, body: new Uint8Array(), caller };
  return { ...defaults, method: "GET", url: path, path, minor: 0, signal };
}

import type { NodeId } from "../../../base/id.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import { attemptCluster } from "../attempt.ts";
import type { Call, Here } from "../call.ts";
import { memberOf, textOf } from "../json.ts";
import { createEngine, type Engine } from "./engine.ts";
import { limitedEngine } from "./limited-engine.ts";
import { limitedTarget } from "./limited-target.ts";
import { pattern, plainUrl, type Target } from "./target.ts";
import { VisibleObjects } from "./visible-objects.ts";

/**
 * The number of exec sessions to cache. Each is used three or four times in quick succession, unless it is an
 * interactive shell.
 */
const sessionsMax = 1_000;

/**
 * Finds the engine that has a container: the local engine or, on a manager, the engine of the node that runs the task.
 * This makes `docker exec`, `logs`, `cp` and similar commands work for every task from any manager.
 */
export class Engines {
  readonly #here: Omit<Here, "engines">;
  readonly #others = new Map<NodeId, Engine>();
  /** Maps exec sessions created through this node to their nodes, in least recently used order. */
  readonly #sessions = new Map<string, NodeId>();

  constructor(here: Omit<Here, "engines">) {
    this.#here = here;
  }

  /**
   * Throws UNAVAILABLE if the local engine does not respond, and NOT_FOUND or FORBIDDEN if the caller may not see or
   * use the container.
   */
  async targetOf(url: string, caller: Caller, signal: AbortSignal): Promise<Target> {
    if (caller.role === "admin") return await this.#targetOf(url, signal);
    return await limitedTarget(await this.#targetOf(plainUrl(url), signal), this.#objectsOf(caller), signal);
  }

  /** Returns the local engine, restricted to the caller's permissions. */
  ownFor(caller: Caller): Engine {
    const { engine } = this.#here;
    return caller.role === "admin" ? engine : limitedEngine(engine, this.#objectsOf(caller));
  }

  #objectsOf(caller: Caller): VisibleObjects {
    return new VisibleObjects(caller, () => this.#here.node.appliedRows());
  }

  async #targetOf(url: string, signal: AbortSignal): Promise<Target> {
    const own = { engine: this.#here.engine, url };
    const [, version = "", noun, key = "", rest = ""] = pattern.exec(url) ?? [];
    if (noun === undefined) return own;
    await this.#here.node.settled();
    if (!this.#here.node.state().hasLeader) return own;
    if (noun === "exec") {
      const nodeId = this.#sessions.get(key);
      if (nodeId === undefined) return own;
      this.remember(key, nodeId);
      return { engine: this.#engineOf(nodeId), url, nodeId };
    }
    if ((await this.#here.engine.get(`/containers/${key}/json`, signal)).status !== 404) return own;
    const path = `/skein/v1/containers/${key}`;
    const found = await attemptCluster(this.#here, callFor(path, signal));
    const [nodeId, id] = [memberOf(found.value, "NodeID") as NodeId, textOf(memberOf(found.value, "ID"))];
    if (found.refusal !== undefined) throw found.refusal;
    if (found.status !== 200) return own; // The managers cannot find the container either, so let the local engine return 404.
    const named = { engine: own.engine, url: `${version}/containers/${id}${rest}` };
    // The container may be local after all, if the client used a name that the engine does not recognize.
    return nodeId === this.#here.node.state().nodeId ? named : { ...named, engine: this.#engineOf(nodeId), nodeId };
  }

  /** Records the node of an exec session and marks the session as recently used. */
  remember(session: string, nodeId: NodeId): void {
    this.#sessions.delete(session);
    const [oldest] = this.#sessions.keys();
    if (oldest !== undefined && this.#sessions.size >= sessionsMax) this.#sessions.delete(oldest);
    this.#sessions.set(session, nodeId);
  }

  #engineOf(nodeId: NodeId): Engine {
    const engine = this.#others.get(nodeId) ?? createEngine(() => this.#here.node.engineOf(nodeId));
    this.#others.set(nodeId, engine);
    return engine;
  }
}

function callFor(path: string, signal: AbortSignal): Call {
  const caller = { name: "skeind", role: "admin" } as const;
  const nothing = { params: {}, query: new URLSearchParams(), headers: {}, body: new Uint8Array(), caller };
  return { ...nothing, method: "GET", url: path, path, minor: 0, signal };
}

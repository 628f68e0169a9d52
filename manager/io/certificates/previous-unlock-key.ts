import type * as grpc from "@grpc/grpc-js";
import { wait } from "../../../base/io/wait.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import type { skein } from "../../../proto/gen/skein.js";
import { fingerprintUnlockKey, seal, verifyProof } from "../../ca/io/seal.ts";

export interface PreviousKeyOptions {
  /** The unlock keys on this manager, starting with the current key. Empty while autolock is off. */
  readonly keys: () => readonly string[];
  /** Whether the node was removed from the swarm. */
  readonly isRemoved: (nodeId: string) => boolean;
  /** The delay in milliseconds before responding to a wrong proof. */
  readonly delayMs?: number;
}

type Request = skein.v1.FormerKeyRequest.$Properties;
type Response = skein.v1.FormerKeyResponse.$Properties;

const proofBytes = 32;

/**
 * Helps unlock a manager whose disk is still encrypted with a previous unlock key. If that manager proves that it has
 * the current key, it receives the previous key. Followers also serve this request, because the swarm may have no
 * leader until that manager is unlocked.
 */
export class PreviousKeyHandler {
  readonly #options: PreviousKeyOptions;
  /** Callers that sent a wrong proof and are waiting for the delayed response. */
  readonly #throttledCallers = new Set<string>();

  constructor(options: PreviousKeyOptions) {
    this.#options = options;
  }

  /** Throws BAD_REQUEST, BUSY, FORBIDDEN (wrong proof), NOT_FOUND (unknown key) or CONFLICT (the node was removed). */
  async handle(request: Request, call: Pick<grpc.ServerUnaryCall<unknown, unknown>, "getPeer">): Promise<Response> {
    const { nodeId, lockedBy, nonce, proof } = request;
    if (!nodeId || !lockedBy || nonce?.length !== proofBytes || proof?.length !== proofBytes) {
      throw new SkeinError("BAD_REQUEST", { reason: "node ID, key name, nonce and proof are required" });
    }
    const caller = call.getPeer().replace(/:\d+$/, "");
    if (this.#throttledCallers.has(caller))
      throw new SkeinError("BUSY", { queue: `the request queue for ${caller}`, limit: "1" });
    const { keys, isRemoved } = this.#options;
    const [current] = keys();
    if (current === undefined || !verifyProof(proof, current, { nodeId, lockedBy, nonce }))
      return await this.#rejectAfterDelay(caller);
    if (isRemoved(nodeId)) {
      const hint = "run `docker swarm leave --force` on that node";
      throw new SkeinError("CONFLICT", { reason: `node ${nodeId} was removed from this swarm: ${hint}` });
    }
    const previous = keys().find((key) => fingerprintUnlockKey(key) === lockedBy);
    if (previous === undefined) throw new SkeinError("NOT_FOUND", { kind: "unlock key", name: lockedBy });
    // The label is part of the wire format, so it must match in all versions.
    return { sealed: Buffer.from(seal(previous, current, "a former unlock key")) };
  }

  /**
   * The delay continues even if the caller disconnects. Otherwise the caller could try keys as fast as it can
   * reconnect.
   */
  async #rejectAfterDelay(caller: string): Promise<never> {
    this.#throttledCallers.add(caller);
    await wait(this.#options.delayMs ?? 1_000, new AbortController().signal);
    this.#throttledCallers.delete(caller);
    throw new SkeinError("FORBIDDEN", { reason: "incorrect unlock key for this swarm" });
  }
}

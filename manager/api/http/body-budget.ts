import { type Readable, Transform } from "node:stream";
import type { FastifyInstance, FastifyRequest } from "fastify";
import { sum } from "../../../base/collections.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { limits, times } from "../../../model/shared/limit.ts";
import { isUpload } from "./upload.ts";

/** Most requests are smaller, and never wait. */
const smallBodyBytes = 64 * 1024;

interface Claim {
  readonly user: string;
  readonly bytes: number;
}

/** Limits the total size of the request bodies in memory. One user gets half, so a stalled upload blocks no other user. */
export class BodyBudget {
  readonly #bytesMax: number;
  readonly #granted = new Set<Claim>();
  readonly #waiting = new Map<Claim, () => void>();

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Calls `onGranted` once the bytes fit. The returned function releases them, or ends the wait. */
  claim(claim: Claim, onGranted: () => void): () => void {
    this.#waiting.set(claim, onGranted);
    this.#grant();
    return () => {
      this.#waiting.delete(claim);
      this.#granted.delete(claim);
      this.#grant();
    };
  }

  #grant(): void {
    // A user's claims are granted in order, so that smaller bodies cannot starve a large body.
    const blockedUsers = new Set<string>();
    for (const [claim, onGranted] of this.#waiting) {
      if (blockedUsers.has(claim.user) || !this.#fits(claim)) {
        blockedUsers.add(claim.user);
        continue;
      }
      this.#waiting.delete(claim);
      this.#granted.add(claim);
      onGranted();
    }
  }

  #fits(claim: Claim): boolean {
    const all = [...this.#granted, claim];
    const own = all.filter(({ user }) => user === claim.user);
    return countBytes(all) <= this.#bytesMax && countBytes(own) <= this.#bytesMax / 2;
  }
}

function countBytes(claims: readonly Claim[]): number {
  return sum(claims.map(({ bytes }) => bytes));
}

/** Leaves a large body in its socket until the budget has room for it. The body counts until the response has ended. */
export function limitConcurrentBodies(app: FastifyInstance, getUser: (request: FastifyRequest) => string): void {
  const budget = new BodyBudget(limits.concurrentRequestBytesMax);
  app.addHook("preParsing", (request, reply, payload, done) => {
    const reserve: Reserve = (bytes, proceed) => {
      if (reply.raw.destroyed) return;
      const timer = setTimeout(() => {
        release();
        reply.raw.setHeader("connection", "close"); // The body has not been read.
        const limit = `${limits.concurrentRequestBytesMax / 1024 ** 2} MiB, and half of that per user`;
        proceed(new SkeinError("BUSY", { queue: "the buffer for request bodies", limit }));
      }, times.requestMs);
      const release = budget.claim({ user: getUser(request), bytes }, () => {
        clearTimeout(timer);
        proceed(null);
      });
      reply.raw.once("close", () => {
        clearTimeout(timer);
        release();
      });
    };
    const length = Number(request.headers["content-length"] ?? 0);
    if (isUpload(request)) done(null, payload);
    else if (request.headers["transfer-encoding"] !== undefined) done(null, reserveWhenLarge(payload, reserve));
    // Fastify rejects a body above the limit without reading it.
    else if (length <= smallBodyBytes || length > limits.requestBytesMax) done(null, payload);
    else reserve(length, (error) => done(error, payload));
  });
}

type Reserve = (bytes: number, proceed: (error: Error | null) => void) => void;

/** A chunked body does not declare its size, so it reserves the maximum as soon as it is no longer small. */
function reserveWhenLarge(payload: Readable, reserve: Reserve): Readable {
  let length = 0;
  const body = new Transform({
    transform(chunk: Buffer, _encoding, next) {
      const wasSmall = length <= smallBodyBytes;
      length += chunk.length;
      if (wasSmall && length > smallBodyBytes) reserve(limits.requestBytesMax, (error) => next(error, chunk));
      else next(null, chunk);
    },
  });
  // Fastify removes its error listener once it has rejected the body.
  body.on("error", () => undefined);
  // Fastify does not read the body of every request, and Node.js discards the rest only if nothing has consumed it.
  body.once("resume", () => payload.on("error", (error) => body.destroy(error)).pipe(body));
  return body;
}

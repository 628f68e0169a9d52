import type { Caller } from "../../../model/cluster/access.ts";

const retentionMs = 60_000;
const maxEntries = 100;

/**
 * Caches recent failures of `GET /distribution`. When that request fails, clients discard the registry's error and send
 * the service update with an image tag but no digest. Only this cache then records why the digest is missing.
 */
export class FailedLookups {
  readonly #failures = new Map<string, { readonly reason: string; readonly until: number }>();

  record({ name }: Caller, image: string, reason: string): void {
    const [oldest] = this.#failures.keys();
    if (oldest !== undefined && this.#failures.size >= maxEntries) this.#failures.delete(oldest);
    this.#failures.set(`${image} ${name}`, { reason, until: performance.now() + retentionMs });
  }

  /** Returns the failure reason and removes it from the cache. */
  take({ name }: Caller, image: string): string | undefined {
    const failure = this.#failures.get(`${image} ${name}`);
    this.#failures.delete(`${image} ${name}`);
    return failure !== undefined && performance.now() < failure.until ? failure.reason : undefined;
  }
}

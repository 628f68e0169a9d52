import type { Clock, Random } from "../../../base/clock.ts";
import type { NodeId } from "../../../base/id.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { View } from "../../../model/cluster/view.ts";

/** The parts of the leader that the certificate loop uses. */
export interface CertificatePort {
  readonly view: () => View;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: (message: string, details: Readonly<Record<string, unknown>>) => void;
  /** Resolves when the change is committed and visible in `view`. */
  readonly submit: (command: Command, signal: AbortSignal) => Promise<unknown>;
  /** Returns a node's unvalidated `ProxyStatus`. Rejects if the node is not connected. */
  readonly queryProxy: (node: NodeId, signal: AbortSignal) => Promise<unknown>;
  /** Aborts when the leader stops. */
  readonly signal: AbortSignal;
  readonly tuning?: Partial<AcmeTuning>;
}

export interface AcmeTuning {
  /** The initial delay between polls. The delay grows with later polls. */
  readonly pollMs: number;
  /** These timeouts limit the waits for the proxies, for TXT record propagation, and for the CA's validation result. */
  readonly proxyTimeoutMs: number;
  readonly propagationTimeoutMs: number;
  readonly caTimeoutMs: number;
  readonly challengePort: number;
  readonly cloudflareApiUrl: string;
}

export const defaultTuning: AcmeTuning = {
  pollMs: 250,
  proxyTimeoutMs: 15_000,
  propagationTimeoutMs: 120_000,
  caTimeoutMs: 90_000,
  challengePort: 80,
  cloudflareApiUrl: "https://api.cloudflare.com/client/v4",
};

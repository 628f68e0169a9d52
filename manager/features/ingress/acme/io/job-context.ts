import type { AcmeAccount, Ingress } from "../../../../../model/http/ingress.ts";
import type { OrderFailure } from "../backoff.ts";
import { type CertificateState, getDirectory } from "../state.ts";
import { AcmeClient } from "./acme-client.ts";
import { readBase64Secret } from "./credentials.ts";
import type { AcmeTuning, CertificatePort } from "./port.ts";
import type { ProxyReadiness } from "./proxy-readiness.ts";

/**
 * The dependencies of a job. `ingress` is a snapshot from the start of the job, so the settings do not change while the
 * job runs.
 */
export interface JobContext extends CertificatePort {
  readonly tuning: AcmeTuning;
  readonly ingress: Ingress;
  readonly account: AcmeAccount;
  readonly client: AcmeClient;
  readonly proxies: ProxyReadiness;
}

/** An error that aborts a certificate order and carries a diagnosis of the cause. */
export class OrderFailureError extends Error {
  readonly setback: OrderFailure;

  constructor(setback: OrderFailure) {
    super(setback.message);
    this.setback = setback;
  }
}

/** Updates the stored certificate that an ACME job is working on. */
export class CertificateWriter {
  readonly #port: CertificatePort;
  #row: CertificateState;

  constructor(port: CertificatePort, row: CertificateState) {
    this.#port = port;
    this.#row = row;
  }

  get row(): CertificateState {
    return this.#row;
  }

  /** Resolves when the change is committed. If the commit fails, the next call to `save` includes the change. */
  async save(row: CertificateState): Promise<void> {
    const { submit, signal } = this.#port;
    this.#row = row;
    signal.throwIfAborted();
    await submit({ kind: "saveCertificates", saved: [row], removed: [] }, signal);
  }
}

export function createClient({ view, clock, signal }: CertificatePort, { settings }: Ingress, key: string): AcmeClient {
  const { acmeEmail: email, acmeCa: extraCa, acmeEabKeyId: keyId, acmeEabSecret = "" } = settings;
  const getExternalAccount = (): { keyId: string; hmacKey: Buffer } | undefined =>
    keyId === undefined ? undefined : { keyId, hmacKey: readBase64Secret(view(), acmeEabSecret) };
  return new AcmeClient({ directory: getDirectory(settings), key, email, extraCa, getExternalAccount, clock, signal });
}

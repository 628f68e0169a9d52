import type { Change } from "../../../model/cluster/view.ts";
import { affectsCertificates, listClusterCertificates } from "../required.ts";
import type { CertificateLoop } from "./certificate-loop.ts";
import type { CertificatePort } from "./port.ts";

export interface CertificateLoopOptions extends CertificatePort {
  /** Registers a commit listener. Returns a function that removes the listener. */
  readonly onCommit: (
    listener: (changes: readonly { readonly change: Change; readonly before?: unknown }[]) => void,
  ) => () => void;
  readonly onFatal: (error: unknown) => void;
}

/**
 * Keeps the certificates up to date until the signal aborts. The loop's module is imported only once a certificate is
 * needed.
 */
export function startCertificateLoop(options: CertificateLoopOptions): void {
  const { view, signal, onCommit, onFatal } = options;
  if (signal.aborted) return;
  let loop: Promise<CertificateLoop> | undefined;
  const isNeeded = (): boolean => [...view().certificates()].length > 0 || listClusterCertificates(view()).length > 0;
  const wake = (): void => {
    if (loop === undefined && !isNeeded()) return;
    loop ??= import("./certificate-loop.ts").then((module) => new module.CertificateLoop(options));
    loop.then((loaded) => loaded.wake()).catch(onFatal);
  };
  const stopListening = onCommit((changes) => {
    if (changes.some(({ change, before }) => affectsCertificates(change, before))) wake();
  });
  signal.addEventListener("abort", stopListening, { once: true });
  wake();
}

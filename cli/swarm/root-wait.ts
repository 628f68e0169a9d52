import { setTimeout as pause } from "node:timers/promises";
import type { Node, Swarm } from "../../model/api/responses.ts";
import type { Context } from "../command.ts";

const pollMs = 200;

interface Seen {
  readonly swarm: Swarm;
  readonly nodes: readonly Node[];
}

/**
 * Waits until all nodes trust only the new root CA. Progress goes to stderr, so that stdout contains only the
 * certificate.
 */
export async function waitForRoot(
  { terminal, signal }: Pick<Context, "terminal" | "signal">,
  look: () => Promise<Seen>,
  isQuiet: boolean,
): Promise<Swarm> {
  for (let said = ""; ; ) {
    const { swarm, nodes } = await look();
    const { certified, moved } = countsOf(swarm, nodes);
    const isDone = swarm.RootRotationInProgress !== true && moved === nodes.length;
    const text = `${certified} of ${nodes.length} nodes have a new certificate, ${moved} trust only the new root CA\n`;
    if (!isQuiet && text !== said) terminal.warn(text);
    said = text;
    if (isDone) return swarm;
    try {
      await pause(pollMs, undefined, { signal });
    } catch (error) {
      terminal.warn(
        "\nInterrupted. The CA rotation continues in the background. To check the current root CA, run: skein swarm ca\n",
      );
      throw error;
    }
  }
}

function countsOf(
  { TLSInfo, RootRotationInProgress }: Swarm,
  nodes: readonly Node[],
): Record<"certified" | "moved", number> {
  const certified = nodes.filter(({ Description }) => {
    const own = Description?.TLSInfo;
    const isIssued = own?.CertIssuerPublicKey === TLSInfo?.CertIssuerPublicKey;
    return isIssued && own?.CertIssuerSubject === TLSInfo?.CertIssuerSubject;
  });
  const moved = certified.filter(({ Description }) => Description?.TLSInfo?.TrustRoot === TLSInfo?.TrustRoot);
  return { certified: certified.length, moved: RootRotationInProgress === true ? 0 : moved.length };
}

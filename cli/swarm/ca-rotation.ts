import { setTimeout as delay } from "node:timers/promises";
import type { Node, Swarm } from "../../model/api/responses.ts";
import type { Context } from "../command.ts";

const pollMs = 200;

interface RotationState {
  readonly swarm: Swarm;
  readonly nodes: readonly Node[];
}

/**
 * Waits until all nodes trust only the new root CA. Progress goes to stderr, so that stdout contains only the
 * certificate.
 */
export async function waitForCaRotation(
  { terminal, signal }: Pick<Context, "terminal" | "signal">,
  fetchState: () => Promise<RotationState>,
  isQuiet: boolean,
): Promise<Swarm> {
  for (let lastMessage = ""; ; ) {
    const { swarm, nodes } = await fetchState();
    const { newCertificateCount, newRootCount } = countRotatedNodes(swarm, nodes);
    const isDone = swarm.RootRotationInProgress !== true && newRootCount === nodes.length;
    const text = `${newCertificateCount} of ${nodes.length} nodes have a new certificate, ${newRootCount} trust only the new root CA\n`;
    if (!isQuiet && text !== lastMessage) terminal.warn(text);
    lastMessage = text;
    if (isDone) return swarm;
    try {
      await delay(pollMs, undefined, { signal });
    } catch (error) {
      terminal.warn(
        "\nInterrupted. The CA rotation continues in the background. To check the current root CA, run: skein swarm ca\n",
      );
      throw error;
    }
  }
}

function countRotatedNodes(
  { TLSInfo, RootRotationInProgress }: Swarm,
  nodes: readonly Node[],
): Record<"newCertificateCount" | "newRootCount", number> {
  const nodesWithNewCertificate = nodes.filter(({ Description }) => {
    const nodeTls = Description?.TLSInfo;
    const hasNewIssuer = nodeTls?.CertIssuerPublicKey === TLSInfo?.CertIssuerPublicKey;
    return hasNewIssuer && nodeTls?.CertIssuerSubject === TLSInfo?.CertIssuerSubject;
  });
  const nodesTrustingNewRoot = nodesWithNewCertificate.filter(
    ({ Description }) => Description?.TLSInfo?.TrustRoot === TLSInfo?.TrustRoot,
  );
  return {
    newCertificateCount: nodesWithNewCertificate.length,
    newRootCount: RootRotationInProgress === true ? 0 : nodesTrustingNewRoot.length,
  };
}

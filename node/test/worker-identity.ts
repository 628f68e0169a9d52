import { realClock, realRandom } from "../../base/io/real.ts";
import { createRoot } from "../../manager/ca/io/certificate.ts";
import { defaultSwarmSpec } from "../../model/parse/swarm-spec.ts";
import { asId } from "../../model/shared/id.ts";
import { signOwnCertificate } from "../certificates/self-signing.ts";
import type { Identity } from "../state/identity.ts";

/** Returns the identity of a worker whose managers are unreachable. */
export async function workerIdentity(): Promise<Identity> {
  const subject = { nodeId: asId<"node">("w1"), clusterId: asId<"cluster">("c1"), role: "worker" } as const;
  const root = createRoot(realClock.now(), realRandom);
  const own = await signOwnCertificate(
    subject,
    { rootCa: root, spec: defaultSwarmSpec },
    { clock: realClock, random: realRandom },
  );
  const address = "127.0.0.1:1";
  const names = { advertiseAddress: address, listenAddress: address, dataPathAddress: "", managers: [address] };
  return { ...subject, ...own, ...names };
}

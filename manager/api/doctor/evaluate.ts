import type { View } from "../../../model/cluster/view.ts";
import { type ProbeKind, type ProbeResult, probeKinds } from "../../../model/network/doctor.ts";
import {
  getEncryption,
  getEncryptionProblem,
  isClusterEncrypted,
  isEncrypted,
  isMeshEncrypted,
} from "../../../model/network/encryption.ts";
import { getEncryptionStatus } from "../../../model/network/encryption-progress.ts";
import type { Node } from "../../../model/node/node.ts";
import { asId } from "../../../model/shared/id.ts";
import { describeProbeFailure } from "./problems.ts";
import { getNodeName, type Problem, type Report } from "./report.ts";

type ProbeResultsByNode = ReadonlyMap<Node, readonly ProbeResult[]>;
type NodePair = readonly [from: Node, to: Node];

/**
 * Converts the probe results of a group of nodes to findings. Failures that are only a consequence of a closed port are
 * omitted.
 */
export function evaluateProbes(results: ProbeResultsByNode, view: View, report: Report): void {
  const isMeshUnencrypted = !isMeshEncrypted(view.cluster());
  const needsDataPort =
    isMeshUnencrypted ||
    (!isClusterEncrypted(view.cluster()) &&
      [...view.networks()].some((network) => network.kind === "overlay" && !isEncrypted(network)));
  const { State, WaitingFor } = getEncryptionStatus(view);
  const [first] = results.keys();
  if (State === "enabling" && first !== undefined) {
    const cause = "traffic between the nodes is not encrypted yet";
    report.add("encryption-port", [first], { cause, fix: WaitingFor.slice(0, 3).join("; "), isWarning: true });
  }
  for (const [node, nodeResults] of results) {
    for (const result of nodeResults.filter(({ kind, peer }) => peer === undefined || kind === "manager")) {
      const manager = view.node(asId(result.peer ?? ""));
      report.add(
        probeKinds[result.kind],
        [node, manager],
        describeProbeFailure(result, manager && getNodeName(manager)),
      );
    }
    const fix = getEncryption(view.cluster()) && getEncryptionProblem(node);
    if (fix !== undefined)
      report.add("encryption-port", [node], { cause: "cannot encrypt", fix, isWarning: isMeshUnencrypted });
    for (const other of results.keys()) {
      if (other !== node) evaluatePair(results, [node, other], { isMeshUnencrypted, needsDataPort }, report);
    }
  }
}

interface DataPortRequirements {
  readonly isMeshUnencrypted: boolean;
  readonly needsDataPort: boolean;
}

function evaluatePair(
  results: ProbeResultsByNode,
  pair: NodePair,
  { isMeshUnencrypted, needsDataPort }: DataPortRequirements,
  report: Report,
): void {
  const reversedPair: NodePair = [pair[1], pair[0]];
  const findResult = (kind: ProbeKind, [from, to]: NodePair = pair): ProbeResult | undefined =>
    results.get(from)?.find((result) => result.kind === kind && result.peer === to.id);
  const findPortProblem = (port: "Data" | "Encrypted", [from, to]: NodePair): Problem | undefined =>
    describeProbeFailure(findResult(`send${port}`, [from, to]), getNodeName(to)) ??
    describeProbeFailure(findResult(`receive${port}`, [to, from]), getNodeName(to));

  const data = findPortProblem("Data", pair);
  if (needsDataPort && findResult("sendData") !== undefined) {
    const dataPortWarning = data && {
      ...data,
      cause: `${data.cause}; only unencrypted networks need this port`,
      isWarning: true,
    };
    report.add("data-port", pair, isMeshUnencrypted ? data : dataPortWarning);
  }
  // Use the result of the port probe only to explain a failed WireGuard probe. A closed port alone is not a fault,
  // because a WireGuard tunnel works if at least one of its two peers is reachable.
  const wireguard = findResult("wireguard");
  const tunnelProblem = describeProbeFailure(wireguard, getNodeName(pair[1]));
  const encryptedPortProblem = tunnelProblem && findPortProblem("Encrypted", pair);
  const isPeerFault = tunnelProblem && !encryptedPortProblem && findPortProblem("Encrypted", reversedPair);
  if (wireguard !== undefined && !isPeerFault)
    report.add("encryption-port", pair, encryptedPortProblem ?? tunnelProblem);

  const isTunnelWorking = isMeshUnencrypted
    ? !data && !findPortProblem("Data", reversedPair)
    : wireguard !== undefined && !tunnelProblem;
  if (!isTunnelWorking) return;
  for (const result of [findResult("mesh"), findResult("fullPacket")]) {
    if (result !== undefined)
      report.add(probeKinds[result.kind], pair, describeProbeFailure(result, getNodeName(pair[1])));
  }
}

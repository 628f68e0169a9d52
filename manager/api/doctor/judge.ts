import { asId } from "../../../base/id.ts";
import type { View } from "../../../model/cluster/view.ts";
import { type ProbeKind, type ProbeResult, probeKinds } from "../../../model/network/doctor.ts";
import {
  getEncryption,
  getEncryptionProblem,
  isEncrypted,
  isMeshEncrypted,
} from "../../../model/network/encryption.ts";
import type { Node } from "../../../model/node/node.ts";
import { problemOf } from "./problems.ts";
import { nameOf, type Problem, type Report } from "./report.ts";

type Results = ReadonlyMap<Node, readonly ProbeResult[]>;
type Pair = readonly [from: Node, to: Node];

/** Converts a group's probe results to findings. Failures that are only a consequence of a closed port are omitted. */
export function judgeProbes(results: Results, view: View, report: Report): void {
  const isMeshPlain = !isMeshEncrypted(view.cluster());
  const needsDataPort = isMeshPlain || [...view.networks()].some((one) => one.kind === "overlay" && !isEncrypted(one));
  for (const [node, own] of results) {
    for (const result of own.filter(({ kind, peer }) => peer === undefined || kind === "manager")) {
      const manager = view.node(asId(result.peer ?? ""));
      report.add(probeKinds[result.kind], [node, manager], problemOf(result, manager && nameOf(manager)));
    }
    const remedy = getEncryption(view.cluster()) && getEncryptionProblem(node);
    if (remedy !== undefined)
      report.add("encryption-port", [node], { cause: "cannot encrypt", remedy, isWarning: isMeshPlain });
    for (const other of results.keys()) {
      if (other !== node) judgePair(results, [node, other], { isMeshPlain, needsDataPort }, report);
    }
  }
}

interface Needs {
  readonly isMeshPlain: boolean;
  readonly needsDataPort: boolean;
}

function judgePair(results: Results, pair: Pair, { isMeshPlain, needsDataPort }: Needs, report: Report): void {
  const back: Pair = [pair[1], pair[0]];
  const resultOf = (kind: ProbeKind, [from, to]: Pair = pair): ProbeResult | undefined =>
    results.get(from)?.find((one) => one.kind === kind && one.peer === to.id);
  const portProblem = (port: "Data" | "Encrypted", [from, to]: Pair): Problem | undefined =>
    problemOf(resultOf(`send${port}`, [from, to]), nameOf(to)) ??
    problemOf(resultOf(`receive${port}`, [to, from]), nameOf(to));

  const data = portProblem("Data", pair);
  if (needsDataPort && resultOf("sendData") !== undefined) {
    const limited = data && {
      ...data,
      cause: `${data.cause}; only unencrypted networks need this port`,
      isWarning: true,
    };
    report.add("data-port", pair, isMeshPlain ? data : limited);
  }
  // WireGuard works if either peer is reachable, so the port is checked only to explain a failure.
  const wireguard = resultOf("wireguard");
  const broken = problemOf(wireguard, nameOf(pair[1]));
  const closed = broken && portProblem("Encrypted", pair);
  const isOthersFault = broken && !closed && portProblem("Encrypted", back);
  if (wireguard !== undefined && !isOthersFault) report.add("encryption-port", pair, closed ?? broken);

  const isCarried = isMeshPlain ? !data && !portProblem("Data", back) : wireguard !== undefined && !broken;
  if (!isCarried) return;
  for (const result of [resultOf("mesh"), resultOf("fullPacket")]) {
    if (result !== undefined) report.add(probeKinds[result.kind], pair, problemOf(result, nameOf(pair[1])));
  }
}

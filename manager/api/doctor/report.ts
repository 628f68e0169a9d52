import { addToCount } from "../../../base/collections.ts";
import { type DoctorCheck, type DoctorReport, doctorChecks, type Finding } from "../../../model/network/doctor.ts";
import { getHostname } from "../../../model/node/description.ts";
import type { Node } from "../../../model/node/node.ts";

export interface Problem {
  readonly cause: string;
  readonly fix: string;
  /** Set if the swarm may still work despite the problem. */
  readonly isWarning?: boolean;
}

/**
 * The maximum number of findings for each combination of check and severity. Without this limit, a fault that affects
 * every pair of nodes would crowd out all other findings.
 */
const maxFindings = 200;

export function getNodeName(node: Node): string {
  return getHostname(node) || node.id;
}

/** Collects the test counts and findings of a doctor run. */
export class Report {
  readonly #counts = new Map<`${DoctorCheck} ${Finding["Severity"] | "passed"}`, number>();
  readonly #findings: Finding[] = [];
  #omittedCount = 0;

  /** Records one test of a node or a pair of nodes. The test passed if `problem` is undefined. */
  add(Check: DoctorCheck, [from, to]: readonly [Node, (Node | undefined)?], problem: Problem | undefined): void {
    const Severity = problem?.isWarning === true ? "warning" : "error";
    const key = `${Check} ${problem === undefined ? "passed" : Severity}` as const;
    addToCount(this.#counts, key, 1);
    if (problem === undefined) return;
    const nodes = { Node: getNodeName(from), ...(to && { To: getNodeName(to) }) };
    if ((this.#counts.get(key) ?? 0) > maxFindings) this.#omittedCount += 1;
    else this.#findings.push({ Check, Severity, ...nodes, Cause: problem.cause, Remedy: problem.fix });
  }

  /** Records one test of the whole cluster. A finding needs a node, so it names the managers among `nodes`. */
  addForCluster(check: DoctorCheck, nodes: readonly Node[], problem: Problem | undefined): void {
    for (const node of nodes) if (node.spec.Role === "manager") this.add(check, [node], problem);
  }

  build(size: Pick<DoctorReport, "Nodes" | "Groups">): DoctorReport {
    const Checks = doctorChecks.map((Check) => ({
      Check,
      Passed: this.#counts.get(`${Check} passed`) ?? 0,
      Warnings: this.#counts.get(`${Check} warning`) ?? 0,
      Errors: this.#counts.get(`${Check} error`) ?? 0,
    }));
    const getSortKey = (candidate: Finding): string =>
      [candidate.Severity, doctorChecks.indexOf(candidate.Check), candidate.Node, candidate.To].join(" ");
    const Findings = this.#findings.toSorted((left, right) => (getSortKey(left) < getSortKey(right) ? -1 : 1));
    return {
      Healthy: Checks.every(({ Errors }) => Errors === 0),
      ...size,
      Checks,
      Findings,
      Omitted: this.#omittedCount,
    };
  }
}

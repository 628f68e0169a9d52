import type { Node } from "../../../../model/node/node.ts";
import type { DoctorPort } from "../../../api/doctor/run.ts";
import { findTwoManagersAdvice } from "../../../api/overview/quorum-problem.ts";

/** Warns if the cluster has two managers. */
export async function checkManagerCount(
  nodes: readonly Node[],
  { manager, report }: Pick<DoctorPort, "manager" | "report">,
): Promise<void> {
  const advice = findTwoManagersAdvice([...manager.view().nodes()]);
  if (advice === undefined) return;
  const problem = { cause: advice.cause, fix: `${advice.fix} with \`${advice.command}\``, isWarning: true };
  for (const node of nodes) if (node.spec.Role === "manager") report.add("node", [node], problem);
}

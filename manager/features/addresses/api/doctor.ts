import type { Node } from "../../../../model/node/node.ts";
import type { DoctorPort } from "../../../api/doctor/run.ts";
import { diagnoseAddresses } from "../diagnosis.ts";

export async function checkAddresses(
  nodes: readonly Node[],
  { manager, report }: Pick<DoctorPort, "manager" | "report">,
): Promise<void> {
  for (const node of nodes) {
    const found = diagnoseAddresses(manager.view(), node);
    if (found === undefined) continue;
    report.add("node", [node], {
      cause: `no longer has the address ${found.addresses}`,
      fix: `restore the address, or run \`${found.command}\` ${found.steps}`,
      isWarning: found.isOnlyNode,
    });
  }
}

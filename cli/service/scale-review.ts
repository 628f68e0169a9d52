import type { Service } from "../../model/api/responses.ts";
import { describeLostMajority } from "../../model/service/members.ts";
import type { Context } from "../command.ts";
import { confirmDataLoss } from "../confirm.ts";

/** Prompts on a terminal before a set of members is scaled below its majority. Returns whether `replicas` does that. */
export async function reviewScaling(
  context: Context,
  { Spec: before }: Service,
  replicas: number,
  yes: boolean | undefined,
): Promise<boolean> {
  const summary = describeLostMajority(before, replicas);
  if (summary !== undefined) await confirmDataLoss(context, { yes, summary });
  return summary !== undefined;
}

import type { Service } from "../../model/api/responses.ts";
import type { Context } from "../command.ts";
import { confirmDataLoss } from "../confirm.ts";

/** Prompts on a terminal before a set of members is scaled below its majority. Returns whether `replicas` does that. */
export async function reviewScaling(
  context: Context,
  { Spec, Majority = 0 }: Service,
  replicas: number,
  yes: boolean | undefined,
): Promise<boolean> {
  if (replicas === 0 || replicas >= Majority) return false;
  const summary = `Service ${Spec.Name} keeps only ${replicas} of its ${Spec.Mode.Replicated?.Replicas} members, and may stop accepting writes unless you have removed the other members in the application.`;
  await confirmDataLoss(context, { yes, summary });
  return true;
}

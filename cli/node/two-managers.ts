import { escapeLine } from "../../client/text/escape.ts";
import type { Node } from "../../model/api/responses.ts";
import { checkTwoManagers, chooseNodeArgument } from "../../model/shared/node-advice.ts";
import { declinesVote } from "../../model/shared/voter-label.ts";
import type { Context } from "../command.ts";

/** Prints a warning on standard error if the cluster has exactly two managers that both vote. */
export async function warnAboutTwoManagers({ api, terminal }: Pick<Context, "api" | "terminal">): Promise<void> {
  const nodes = await api.get<readonly Node[]>("/nodes");
  const hostnames = nodes.map(({ Description }) => Description.Hostname ?? "");
  const advice = checkTwoManagers(
    nodes.map(({ ID, Description, Spec, Status, CreatedAt }) => ({
      name: chooseNodeArgument(ID, Description.Hostname ?? "", hostnames),
      isManager: Spec.Role === "manager",
      declinesVote: declinesVote(Spec),
      isReady: Status.State === "ready",
      createdAt: Date.parse(CreatedAt),
    })),
  );
  if (advice === undefined) return;
  terminal.warn(`${escapeLine(`Warning: ${advice.cause}: ${advice.fix} with "${advice.command}"`)}\n`);
}

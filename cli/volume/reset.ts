import { CliError } from "../../client/error.ts";
import { waitFor } from "../../client/wait.ts";
import type { VolumeCopy } from "../../model/api/volume-responses.ts";
import { type Context, command } from "../command.ts";
import { confirmDataLoss, yesFlag } from "../confirm.ts";
import { stringFlag } from "../flag.ts";
import { removeEach } from "../for-each-name.ts";
import { getVolumePath, requireNode } from "./preview.ts";
import { removeCopy } from "./remove.ts";

const usage = "volume reset [OPTIONS] VOLUME [VOLUME...]";
const stopTimeoutMs = 10 * 60_000;

export const reset = command({
  usage,
  summary: "Restart one member of a replicated database with an empty volume",
  about:
    "Stop the member that uses the volume, delete the volume's files, and start the member again, so that it copies the data from the other members. The other members keep running. A majority of the members must be ready without this member, and this member must not be the primary.",
  examples: [
    ["skein volume reset ha-shop_db-2 --node m3", "Reset a PostgreSQL member that no longer replicates"],
    ["skein volume reset --yes ha-shop_db-2 ha-shop_etcd-2 --node m3", "Reset two members on m3, without a prompt"],
  ],
  next: "skein service ps SERVICE",
  flags: { node: stringFlag("Node that runs the member (required)"), yes: yesFlag },
  arguments: { min: 1 },
  run: async (context, values, names) => {
    const query = { node: requireNode(values.node, usage) };
    const effect = `delete the files of volume ${names.join(", ")} on ${query.node}`;
    await confirmDataLoss(context, {
      yes: values.yes,
      summary: `This would ${effect}.`,
      unattendedError: `this would ${effect}: add --yes to confirm`,
    });
    // Retire all volumes first, so that a member never starts with only some of its volumes empty.
    for (const name of names) await context.api.post(`${getVolumePath(name)}/reset`, { query });
    return await removeEach(context, names, async (name) => {
      if (await waitUntilUnused(context, name, query.node)) await removeCopy(context, name, query);
    });
  },
});

/** Returns false if the volume no longer exists. */
function waitUntilUnused(context: Context, name: string, node: string): Promise<boolean> {
  const poll = async () => {
    const copies = await context.api.get<readonly VolumeCopy[]>("/skein/v1/volumes", { node });
    const copy = copies.find(({ Name }) => Name === name);
    return copy !== undefined && copy.Tasks.length > 0 ? {} : { done: { result: copy !== undefined } };
  };
  const onExpiry = (): never => {
    throw new CliError(
      `the member that uses volume ${name} has not stopped: check node ${node}, and repeat the command`,
    );
  };
  return waitFor(context, poll, { timeout: { ms: stopTimeoutMs, onExpiry } });
}

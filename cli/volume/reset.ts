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
    await requireVolumes(context, names, query.node);
    const effect = `delete the files of volume ${names.join(", ")} on ${query.node}`;
    await confirmDataLoss(context, {
      yes: values.yes,
      summary: `This would ${effect}.`,
      unattendedError: `this would ${effect}: add --yes to confirm`,
    });
    // Retire all volumes first, so that a member never starts with only some of its volumes empty.
    const rejections = new Map<string, CliError>();
    for (const name of names) {
      await context.api.post(`${getVolumePath(name)}/reset`, { query }).catch((error: unknown) => {
        if (!(error instanceof CliError)) throw error;
        rejections.set(name, error);
      });
    }
    // A rejection must not end the command, because the members that have stopped start only after the removal.
    return await removeEach(context, names, async (name) => {
      const rejection = rejections.get(name);
      if (rejection !== undefined) throw rejection;
      if (await waitUntilUnused(context, name, query.node)) await removeCopy(context, name, query);
    });
  },
});

function listCopies({ api }: Context, node: string): Promise<readonly VolumeCopy[]> {
  return api.get("/skein/v1/volumes", { node });
}

async function requireVolumes(context: Context, names: readonly string[], node: string): Promise<void> {
  const copies = await listCopies(context, node);
  const missing = names.find((name) => !copies.some(({ Name }) => Name === name));
  if (missing !== undefined)
    throw new CliError(`node ${node} has no volume ${missing}: see "skein volume ls --node ${node}"`);
}

/** Returns false if the volume no longer exists. */
function waitUntilUnused(context: Context, name: string, node: string): Promise<boolean> {
  const poll = async () => {
    const copy = (await listCopies(context, node)).find(({ Name }) => Name === name);
    return copy !== undefined && copy.Tasks.length > 0 ? {} : { done: { result: copy !== undefined } };
  };
  const onExpiry = (): never => {
    throw new CliError(
      `the member that uses volume ${name} has not stopped: check node ${node}, and repeat the command`,
    );
  };
  return waitFor(context, poll, { timeout: { ms: stopTimeoutMs, onExpiry } });
}

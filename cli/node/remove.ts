import type { VolumeCopy } from "../../model/api/volume-responses.ts";
import { type Context, command } from "../command.ts";
import { CliFailure } from "../failure.ts";
import { present } from "../flag.ts";
import { removeEach } from "../for-each-name.ts";

export const remove = command({
  usage: "node rm [OPTIONS] NODE [NODE...]",
  summary: "Remove nodes that left",
  about:
    "Takes nodes off the list after they left. --force removes one that is still there or lost; its certificate is then refused. Tasks that need volume data of a removed node wait until its host joins again, or until `skein volume forget` abandons the data.",
  examples: [
    ["skein node rm w1", "after `skein swarm leave` on w1"],
    ["skein node rm --force w2", "a host that will not come back; its volume data is unavailable"],
  ],
  next: "skein node ls",
  flags: { force: present("Remove although the node did not leave", "f") },
  arguments: { min: 1 },
  run: (context, values, names) =>
    removeEach(context, names, async (name) => {
      const volumes = await volumesWithData(context, name);
      await context.api.delete(`/nodes/${encodeURIComponent(name)}`, {
        force: values.force === true ? "1" : undefined,
      });
      if (volumes.length > 0) context.terminal.warn(dataWarning(name, volumes));
    }),
});

async function volumesWithData({ api }: Context, node: string): Promise<readonly VolumeCopy[]> {
  try {
    const copies = await api.get<readonly VolumeCopy[]>("/skein/v1/volumes", { node });
    return copies.filter(
      ({ Content, Stale, Availability }) =>
        (Content === "data" || Content === "mounted") && !Stale && Availability !== "removed",
    );
  } catch (error) {
    // Older managers do not have the route, and the removal reports any other error itself.
    if (error instanceof CliFailure) return [];
    throw error;
  }
}

function dataWarning(node: string, volumes: readonly VolumeCopy[]): string {
  const lines = volumes
    .slice(0, 20)
    .map(({ Name, Services }) => `  ${Name}${Services.length === 0 ? "" : ` (used by ${Services.join(", ")})`}\n`);
  const more = volumes.length > lines.length ? `  and ${volumes.length - lines.length} more\n` : "";
  const hint = `to abandon the data and start empty, run "skein volume forget VOLUME --node ${volumes[0]?.Hostname ?? node}"`;
  return `Warning: the data of these volumes on ${node} is now unavailable:\n${lines.join("")}${more}Tasks that need the data wait until that host joins again; ${hint}.\n`;
}

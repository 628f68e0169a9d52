import { getIfAllowed } from "../../client/api/api.ts";
import { describeStandbyCopies } from "../../client/standby.ts";
import { findVolumesWithData } from "../../client/volume.ts";
import type { VolumeCopy } from "../../model/api/volume-responses.ts";
import { type Context, command } from "../command.ts";
import { yesFlag } from "../confirm.ts";
import { boolFlag } from "../flag.ts";
import { removeEach } from "../for-each-name.ts";
import { dryRunFlag, fetchEffects, printDryRun } from "../volume/preview.ts";

export const remove = command({
  usage: "node rm [OPTIONS] NODE [NODE...]",
  summary: "Remove one or more nodes from the swarm",
  about:
    "Remove nodes that are down or have left the swarm. Use --force to remove a node that is not marked as down. The certificate of a removed node is rejected. Tasks that need volume data from a removed node stay pending until the host rejoins, you restore the data, or you run `skein volume forget`.",
  examples: [
    ["skein node rm w1", "Remove w1 after running `skein swarm leave` on it"],
    [
      "skein node rm --force w2",
      "Remove w2 without waiting until it is marked as down (its volume data becomes unavailable)",
    ],
  ],
  next: "skein node ls",
  flags: {
    "dry-run": dryRunFlag,
    force: boolFlag("Force remove a node that is not down, or that stores data", "f"),
    yes: yesFlag,
  },
  arguments: { min: 1 },
  run: async (context, values, names) => {
    const query = { force: values.force === true ? "1" : undefined };
    if (values["dry-run"] === true) {
      const effects: string[] = [];
      for (const name of names) {
        effects.push(...(await fetchEffects(context, `/skein/v1/nodes/${encodeURIComponent(name)}/remove`, query)));
        effects.push(...(await listLosses(context, name)));
      }
      return printDryRun(context, effects);
    }
    return await removeEach(context, names, async (name) => {
      const volumes = await findVolumesWithData(context, name);
      await context.api.delete(`/nodes/${encodeURIComponent(name)}`, query);
      if (volumes.length > 0) context.terminal.warn(formatDataWarning(name, volumes));
    });
  },
});

async function listLosses(context: Context, node: string): Promise<readonly string[]> {
  const volumes = await findVolumesWithData(context, node);
  const copies = await getIfAllowed(context.api, "/skein/v1/standby-copies");
  return [...volumes.map(({ Name }) => `the data of volume ${Name}`), ...describeStandbyCopies(copies ?? [], node)].map(
    (data) => `make ${data} on ${node} unavailable`,
  );
}

function formatDataWarning(node: string, volumes: readonly VolumeCopy[]): string {
  const lines = volumes
    .slice(0, 20)
    .map(({ Name, Services }) => `  ${Name}${Services.length === 0 ? "" : ` (used by ${Services.join(", ")})`}\n`);
  const moreVolumesLine = volumes.length > lines.length ? `  and ${volumes.length - lines.length} more\n` : "";
  const hint = `if the host is permanently lost, "skein service ps SERVICE" shows how to continue without it`;
  return `Warning: the data of these volumes on ${node} is now unavailable:\n${lines.join("")}${moreVolumesLine}Tasks that need the data wait until that host joins again; ${hint}.\n`;
}

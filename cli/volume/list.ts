import { formatAge } from "../../base/duration.ts";
import { formatBytes } from "../../client/text/size.ts";
import { compareNatural } from "../../client/text/strings.ts";
import { formatCopyStatus } from "../../client/volume.ts";
import type { VolumeCopy } from "../../model/api/volume-responses.ts";
import { command } from "../command.ts";
import { boolFlag, stringFlag } from "../flag.ts";
import { formatFlag, printList } from "../template/list.ts";
import { listStandbyRows } from "./standby-copies.ts";

export const list = command({
  usage: "volume ls [OPTIONS]",
  summary: "List volumes on all nodes",
  about:
    "List each copy of every named volume with its node, its size, the services that mount it, and its age. The age of an old or abandoned copy is the time since it was last current. The host paths and anonymous volumes of replicas are listed too.",
  examples: [
    ["skein volume ls", "List all volumes"],
    ["skein volume ls --node w1", "List the volumes on w1"],
  ],
  next: "skein volume inspect NAME",
  flags: {
    format: formatFlag("{{.Name}} {{.Node}}"),
    node: stringFlag("Only show volumes on this node"),
    "no-size": boolFlag("Do not calculate volume sizes"),
    quiet: boolFlag("Only display volume names", "q"),
  },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }, values) => {
    const size = values.quiet === true || values["no-size"] === true ? undefined : "true";
    const copies = await api.get("/skein/v1/volumes", { node: values.node, size });
    // Scripts pass the names from --quiet to commands that do not accept standby copies.
    const standbyRows =
      values.quiet === true ? [] : await listStandbyRows(api, { node: values.node, withSize: size !== undefined });
    const rows = copies
      .map((copy) => ({
        Name: copy.Name,
        Node: copy.Hostname,
        NodeID: copy.NodeID,
        Status: formatCopyStatus(copy),
        Size: copy.Size === undefined ? "N/A" : formatBytes(copy.Size),
        Services: copy.Services.join(","),
        Age: formatCopyAge(copy),
      }))
      .concat(standbyRows)
      .sort((left, right) => compareNatural(left.Name, right.Name) || compareNatural(left.Node, right.Node));
    if (values.quiet === true) {
      for (const name of new Set(rows.map(({ Name }) => Name))) terminal.printLine(name);
      return 0;
    }
    const titles = {
      Name: "NAME",
      Node: "NODE",
      NodeID: "NODE ID",
      Status: "STATUS",
      Size: "SIZE",
      Services: "SERVICES",
      Age: "AGE",
    };
    const table = "{{.Name}}\t{{.Node}}\t{{.Status}}\t{{.Size}}\t{{.Services}}\t{{.Age}}";
    printList(terminal, { titles, table, rows }, values);
    return 0;
  },
});

function formatCopyAge({ AgeSeconds }: Pick<VolumeCopy, "AgeSeconds">): string {
  return AgeSeconds === undefined ? "N/A" : formatAge(AgeSeconds * 1_000);
}

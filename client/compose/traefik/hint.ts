import { stringify } from "yaml";
import { exportRoutes } from "../export/routes.ts";
import { escapeDollars } from "../export/serialize.ts";
import type { Compose } from "../schema/compose-file.ts";
import { type ConvertedService, convertTraefikLabels } from "./convert.ts";

export function listTraefikHints(stack: string, compose: Compose): readonly string[] {
  return convertTraefikLabels(stack, compose).map(formatHint);
}

/** Returns a note that ends with the lines to add to the service, indented as in a typical compose file. */
function formatHint({ key, labels, notes }: ConvertedService): string {
  const heading = `note: service ${key} has Traefik labels, but no service in the cluster runs Traefik`;
  if (Object.keys(labels).length === 0) return `${heading}:\n${notes.map((note) => `  ${note}\n`).join("")}`;
  const http = escapeDollars(exportRoutes(labels, ({ name }) => name));
  const isInMaintenance = Object.keys(labels).some((label) => label.endsWith(".maintenance"));
  const comments = [
    ...notes,
    ...(isInMaintenance
      ? ["These differences may leave the route unprotected. Remove maintenance only when you have resolved them."]
      : []),
  ];
  const lines = [
    ...comments.map((comment) => `# ${comment.replace(/\s+/g, " ")}`),
    ...stringify({ "x-skein": { http } }, { lineWidth: 0 }).trimEnd().split("\n"),
  ];
  return `${heading}. To use Skein's own proxy, add these lines to the service:\n${lines.map((line) => `    ${line}\n`).join("")}`;
}

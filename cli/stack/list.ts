import { type Api, ignoreNotFound } from "../../client/api/api.ts";
import { encodeFilters } from "../../client/api/filters.ts";
import { namespaceLabel } from "../../client/compose/convert/stack-plan.ts";
import { isStopped } from "../../client/service/rollout.ts";
import { formatTimeLeft, previewsPath, sortWithPreviews } from "../../client/stack/previews.ts";
import { listRevisions } from "../../client/stack/revisions.ts";
import type { Service } from "../../model/api/responses.ts";
import type { PreviewSummary } from "../../model/stack/preview.ts";
import { command } from "../command.ts";
import { formatFlag, printList } from "../template/list.ts";

const titles = {
  Name: "NAME",
  Services: "SERVICES",
  Stopped: "STOPPED",
  Status: "STATUS",
  Parent: "PREVIEW OF",
  Expires: "EXPIRES",
  URL: "URL",
};

export const list = command({
  usage: "stack ls [OPTIONS]",
  summary: "List stacks",
  about:
    "List stacks and the number of services in each stack. A STATUS column appears if the latest revision of a stack has not succeeded. Previews follow their parent, with their URL and the time until they expire.",
  examples: [
    ["skein stack ls", "List all stacks"],
    ["skein stack ls --format '{{.Name}} {{.Services}}'", "Show the name and service count without headers"],
  ],
  next: "run 'skein stack services STACK' or 'skein stack ps STACK' for details",
  flags: { format: formatFlag("{{.Name}}") },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }, values) => {
    const services = await api.get<readonly Service[]>("/services", {
      filters: encodeFilters([], { label: [namespaceLabel] }),
    });
    const servicesByStack = Map.groupBy(services, (service) => service.Spec.Labels[namespaceLabel] ?? "");
    // Without stopped services and unsuccessful revisions, the output is the same as that of docker.
    const showsStopped = services.some(isStopped);
    const previews = await listPreviews(api, servicesByStack);
    const stacks = [...new Set([...servicesByStack.keys(), ...previews.map(({ Name }) => Name)])];
    const statuses = new Map(
      await Promise.all(stacks.map(async (name) => [name, await readStatus(api, name)] as const)),
    );
    const showsStatus = [...statuses.values()].some((status) => status !== "");
    const rows = sortWithPreviews(stacks, previews).map((name) => {
      const stackServices = servicesByStack.get(name) ?? [];
      return {
        Name: name,
        Services: String(stackServices.length),
        ...(showsStatus && { Status: statuses.get(name) ?? "" }),
        ...(showsStopped && { Stopped: String(stackServices.filter(isStopped).length) }),
        ...(previews.length > 0 && describePreview(previews.find(({ Name }) => Name === name))),
      };
    });
    const table = [
      "{{.Name}}\t{{.Services}}",
      ...(showsStopped ? ["{{.Stopped}}"] : []),
      ...(showsStatus ? ["{{.Status}}"] : []),
      ...(previews.length > 0 ? ["{{.Parent}}\t{{.Expires}}\t{{.URL}}"] : []),
    ].join("\t");
    printList(terminal, { titles, table, rows }, values);
    return 0;
  },
});

/** Describes the stack's latest revision, unless it has succeeded. Docker Swarm has no revisions. */
async function readStatus(api: Api, stack: string): Promise<string> {
  const last = (await ignoreNotFound(listRevisions(api, stack)))?.at(-1);
  return last === undefined || last.State === "succeeded" ? "" : `revision ${last.Number} ${last.State}`;
}

/** Includes a deployed preview without services, because it keeps its data until it expires. */
async function listPreviews(api: Api, stacks: ReadonlyMap<string, unknown>): Promise<readonly PreviewSummary[]> {
  const previews = await ignoreNotFound(api.get(previewsPath));
  return previews?.filter(({ Name, State }) => stacks.has(Name) || State === "deployed" || State === "restoring") ?? [];
}

function describePreview(preview: PreviewSummary | undefined): Readonly<Record<"Parent" | "Expires" | "URL", string>> {
  if (preview === undefined) return { Parent: "", Expires: "", URL: "" };
  return { Parent: preview.Parent, Expires: `in ${formatTimeLeft(preview)}`, URL: preview.URLs.join(", ") };
}

import type { RouteSummary } from "../../model/api/route-responses.ts";
import { describeDownNodes } from "../../model/shared/down-nodes.ts";
import type { StackRevisionDetails, StackServiceStatus, StackStatusRow } from "../../model/stack/api.ts";
import { type Api, MissingRouteError } from "../api/api.ts";
import { encodeFilters } from "../api/filters.ts";
import { escapeLine } from "../text/escape.ts";
import { compareNatural } from "../text/strings.ts";
import { alignColumns } from "../text/table.ts";
import { getStackStatus } from "./revisions.ts";

export interface ResultSubject {
  readonly stack: string;
  /** The revision that the command has watched. Absent if the stack was unchanged. */
  readonly revision?: StackRevisionDetails | undefined;
  /** The services that the command has deployed, in order. */
  readonly deployed: readonly string[];
  /** Returns the reason why the command has not deployed a service of the stack. */
  readonly describeOther: (name: string) => string;
}

export interface ResultTable {
  readonly text: string;
  /** The deployed services that run no task, although they need one. */
  readonly down: readonly string[];
}

/** Returns the table that ends a deploy or rollback. It shows what the managers report, and not what was requested. */
export async function formatResultTable(api: Api, subject: ResultSubject): Promise<ResultTable> {
  const { stack, revision, deployed } = subject;
  const [found, routes] = await Promise.all([
    getStackStatus(api, stack, revision?.Number).catch((error: unknown) => {
      if (error instanceof MissingRouteError) return undefined;
      throw error;
    }),
    api.get("/skein/v1/routes", { filters: encodeFilters([], { stack: [stack] }) }),
  ]);
  // During an upgrade, a manager of the previous version has no table. The revision's state is then the result.
  if (found === undefined) return { text: "", down: [] };
  const { Services } = found;
  const others = Services.map(({ Name }) => Name).filter((name) => !deployed.includes(name));
  const rows = [...deployed, ...others.sort(compareNatural)].map((name) => {
    const [row, status] = [
      Services.find(({ Name }) => Name === name),
      revision?.Services.find(({ Name }) => Name === name),
    ];
    const state = deployed.includes(name) ? describeStatus(row, status) : subject.describeOther(name);
    const cells = [
      name,
      row?.Tasks ?? "-",
      row?.Runs.map((number) => (number === 0 ? "manual" : number)).join(", ") || "-",
      row?.DownNodes.length ? `${state} (${describeDownNodes(row.DownNodes)})` : state,
      routes.flatMap((route) => (route.ServiceName === name ? formatRoute(route) : [])).join(", "),
    ];
    return { name, state, cells };
  });
  const titles = ["SERVICE", "TASKS", "REVISION", "STATUS", routes.length > 0 ? "ROUTES" : ""];
  const table = alignColumns(
    [titles, ...rows.map(({ cells }) => cells)].map((cells) => cells.map(escapeLine).join("\t")),
  );
  return {
    text: rows.length === 0 ? "" : `${table.replaceAll(/ +$/gm, "")}\n`,
    down: rows.flatMap(({ name, state }) => (state === "not running" ? [name] : [])),
  };
}

function formatRoute({ URLs, Status }: RouteSummary): readonly string[] {
  return URLs.map((url) => (Status === "ready" ? url : `${url} (${Status})`));
}

function describeStatus(row: StackStatusRow | undefined, status: StackServiceStatus | undefined): string {
  const { State = "converged", Effect = "keep" } = status ?? {};
  if (row === undefined) return State === "pending" && Effect === "create" ? "not created" : "removed";
  if (State === "failed" || State === "updating") return State;
  if (State === "held") return "awaiting promotion";
  return State === "pending" && Effect !== "keep" ? "not deployed" : row.State;
}

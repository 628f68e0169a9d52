import { describeDownNodes } from "../../base/down-nodes.ts";
import type { Service } from "../../model/api/responses.ts";
import type { RouteSummary } from "../../model/api/route-responses.ts";
import type { StackRevisionDetails, StackServiceStatus } from "../../model/stack/api.ts";
import type { Api } from "../api/api.ts";
import { encodeFilters } from "../api/filters.ts";
import { namespaceLabel } from "../compose/convert/stack-plan.ts";
import { isStopped } from "../service/rollout.ts";
import { hasRouteLabels } from "../service/urls.ts";
import { escapeLine } from "../text/escape.ts";
import { compareNatural } from "../text/strings.ts";
import { alignColumns } from "../text/table.ts";
import { findLastRevision } from "./revisions.ts";

export interface ResultSubject {
  readonly stack: string;
  /** The revision that the command has watched. Absent if the stack was unchanged. */
  readonly revision?: StackRevisionDetails | undefined;
  /** The services that the command has deployed, in order. */
  readonly deployed: readonly string[];
  /** Returns the reason why the command has not deployed a service of the stack. */
  readonly describeOther: (name: string) => string;
}

/** Returns the table that ends a deploy or rollback. It shows what the cluster reports, and not what was requested. */
export async function formatResultTable(api: Api, subject: ResultSubject): Promise<string> {
  const { stack, revision, deployed } = subject;
  const filters = encodeFilters([], { label: [`${namespaceLabel}=${stack}`] });
  const services = await api.get<readonly Service[]>("/services", { filters, status: "true" });
  const [routes, details] = await Promise.all([listRoutes(api, services), revision ?? findLastRevision(api, stack)]);
  const versions = [...(details?.Services ?? []), ...(details?.OtherServices ?? [])];
  const others = services.map(({ Spec }) => Spec.Name).filter((name) => !deployed.includes(name));
  const rows = [...deployed, ...others.sort(compareNatural)].map((name) => {
    const status = revision?.Services.find(({ Name }) => Name === name);
    const { Runs = [], Tasks } = versions.find(({ Name }) => Name === name) ?? {};
    const listed = services.find(({ Spec }) => Spec.Name === name);
    const service = listed && withConfirmedCount(listed, Tasks);
    const state = deployed.includes(name) ? describeStatus(service, status) : subject.describeOther(name);
    return [
      name,
      service === undefined ? "-" : formatTasks(service),
      Runs.map((number) => (number === 0 ? "manual" : number)).join(", ") || "-",
      Tasks?.DownNodes.length ? `${state} (${describeDownNodes(Tasks.DownNodes)})` : state,
      routes.flatMap((route) => (route.ServiceName === name ? formatRoute(route) : [])).join(", "),
    ];
  });
  const titles = ["SERVICE", "TASKS", "REVISION", "STATUS", routes.length > 0 ? "ROUTES" : ""];
  const table = alignColumns([titles, ...rows].map((cells) => cells.map(escapeLine).join("\t")));
  return rows.length === 0 ? "" : `${table.replaceAll(/ +$/gm, "")}\n`;
}

/** Docker's count includes the tasks that are stopping, and the tasks on a node that has just gone down. */
function withConfirmedCount(service: Service, tasks: StackServiceStatus["Tasks"]): Service {
  const { JobStatus, ServiceStatus } = service;
  return tasks === undefined || JobStatus !== undefined || ServiceStatus === undefined
    ? service
    : { ...service, ServiceStatus: { ...ServiceStatus, RunningTasks: tasks.Running } };
}

async function listRoutes(api: Api, services: readonly Service[]): Promise<readonly RouteSummary[]> {
  const service = services.filter(({ Spec }) => hasRouteLabels(Spec.Labels)).map(({ ID }) => ID);
  return service.length === 0 ? [] : api.get("/skein/v1/routes", { filters: encodeFilters([], { service }) });
}

function formatRoute({ URLs, Status }: RouteSummary): readonly string[] {
  return URLs.map((url) => (Status === "ready" ? url : `${url} (${Status})`));
}

function formatTasks({ JobStatus, ServiceStatus: counts }: Service): string {
  const { RunningTasks = 0, DesiredTasks = 0, CompletedTasks = 0 } = counts ?? {};
  return JobStatus === undefined || RunningTasks > 0
    ? `${RunningTasks}/${DesiredTasks}`
    : `${CompletedTasks} completed`;
}

function describeStatus(service: Service | undefined, status: StackServiceStatus | undefined): string {
  const { State = "converged", Effect = "keep" } = status ?? {};
  if (service === undefined) return State === "pending" && Effect === "create" ? "not created" : "removed";
  if (State === "failed" || State === "updating") return State;
  if (State === "held") return "awaiting promotion";
  if (State === "pending" && Effect !== "keep") return "not deployed";
  if (isStopped(service)) return "stopped";
  if (service.Spec.Labels["skein.schedule.suspend"] === "true") return "suspended";
  if (service.JobStatus !== undefined) return "skein.schedule" in service.Spec.Labels ? "scheduled" : "job";
  const { RunningTasks = 0, DesiredTasks = 0 } = service.ServiceStatus ?? {};
  if (RunningTasks === 0) return "not running";
  return RunningTasks < DesiredTasks ? "degraded" : "running";
}

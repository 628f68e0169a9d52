import type { ReactNode } from "react";
import { Link, useLocation } from "wouter";
import type { LiveNode, LiveService, Problem } from "../../../../../model/api/live.ts";
import { callApi } from "../../data/api.ts";
import { useClusterSelector } from "../../data/live.ts";
import { getNodePath, getServicePath, getStackPath, getVolumePath } from "../../data/navigation.ts";
import { usePermission } from "../../data/permission.ts";
import { Action } from "../action.tsx";
import { updateNode } from "../node/node-update.ts";
import { PromoteAction } from "../service/promote.tsx";
import { RollBack } from "../service/roll-back.tsx";

interface LinkTarget {
  readonly label: string;
  readonly href: string;
}

/** Returns the page of the object that has the problem. */
export function getProblemTarget({ id, about }: Problem): LinkTarget {
  if (about.kind === "service") return { label: "View service", href: getServicePath(about) };
  if (about.kind === "stack") return { label: "View stack", href: getStackPath(about.name) };
  if (about.kind === "node") return { label: "View node", href: getNodePath(about) };
  if (about.name === "access") return { label: "View access", href: "/access" };
  return getTopicTarget(id) ?? { label: "View nodes", href: "/nodes" };
}

/** Backups and routes have their own pages, which explain their problems better than the service's page does. */
function getTopicTarget(id: string): LinkTarget | undefined {
  if (/^(?:backup|verify|prune)-/.test(id)) return { label: "View backups", href: "/backups" };
  return /^(?:route\/|proxy\/|certificate-|ingress-)/.test(id) ? { label: "View routes", href: "/routes" } : undefined;
}

/** The button for the problem's next step. A user who may not take that step gets a link to more information instead. */
export function ProblemAction({ problem }: { readonly problem: Problem }): ReactNode {
  const { id, about, action, task } = problem;
  const service = useClusterSelector(({ tables }) => tables.service.get(about.id));
  const node = useClusterSelector(({ tables }) =>
    action?.kind === "activate" ? tables.node.get(action.node) : undefined,
  );
  const canDeploy = usePermission("deploy", service?.stack);
  const isAdmin = usePermission("admin");
  if (service === undefined) return <LinkButton {...(getTopicTarget(id) ?? getProblemTarget(problem))} />;
  const path = getServicePath(service);
  if (isAdmin && node !== undefined) return <ActivateNode node={node} />;
  if (canDeploy && action?.kind === "rollback") return <RollBack service={service} />;
  if (canDeploy && action?.kind === "promote") return <PromoteAction service={service} />;
  if (canDeploy && action?.kind === "dismiss") return <DismissAction service={service} />;
  if (canDeploy && action?.kind === "edit") return <LinkButton label="Edit service" href={`${path}/edit`} />;
  const [volume] = /^(?:failover|standby)\//.test(id) ? service.volumes : [];
  if (volume?.includes("{{")) return <LinkButton label="View volumes" href="/volumes" />;
  if (volume !== undefined) return <LinkButton label="View volume" href={getVolumePath(volume)} />;
  if (task !== undefined) return <LinkButton label="View logs" href={`/tasks/${task}/logs`} />;
  if (action?.kind === "logs") return <LinkButton label="View logs" href={`${path}/logs`} />;
  if (action?.kind === "dismiss") return <LinkButton label="View history" href={`${path}/history`} />;
  return <LinkButton {...(getTopicTarget(id) ?? { label: "View tasks", href: `${path}/tasks` })} />;
}

function LinkButton({ label, href }: LinkTarget): ReactNode {
  const [location] = useLocation();
  return location === href ? undefined : (
    <Link className="button" href={href}>
      {label}
    </Link>
  );
}

function DismissAction({ service: { id, name, stack } }: { readonly service: LiveService }): ReactNode {
  return (
    <Action
      label="Dismiss"
      description={`Resolves this problem for all users and webhooks. ${name} keeps running its previous version, and the revision remains marked as failed in its history.`}
      command={`skein service dismiss ${name}`}
      stack={stack}
      run={(signal) => callApi(`/skein/v1/services/${id}/dismiss`, { method: "POST", signal })}
    />
  );
}

function ActivateNode({ node: { id, name } }: { readonly node: LiveNode }): ReactNode {
  return (
    <Action
      label="Activate node"
      description={`Allows tasks to be scheduled on ${name} again.`}
      command={`skein node update --availability active ${id}`}
      requiresAdmin
      run={(signal) => updateNode(id, () => ({ Availability: "active" }), signal)}
    />
  );
}

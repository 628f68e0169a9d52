import type { ReactNode } from "react";
import { Link, useLocation } from "wouter";
import type { LiveNode, LiveService, Problem } from "../../../../../model/api/live.ts";
import { callApi } from "../../data/api.ts";
import { useClusterSelector } from "../../data/live.ts";
import { getNodePath, getResourcePath, getServicePath, getStackPath, getVolumePath } from "../../data/navigation.ts";
import { usePermission } from "../../data/permission.ts";
import { Action } from "../action.tsx";
import { updateNode } from "../node/node-update.ts";
import { PromoteAction } from "../service/promote.tsx";
import { RollBack } from "../service/roll-back.tsx";

interface LinkTarget {
  readonly label: string;
  readonly href: string;
}

/** Returns the page that repairs the problem. */
export function getProblemTarget({ about, topic, volumes = [], action }: Problem): LinkTarget {
  // A name with a template stands for several volumes.
  const volume = volumes.find((name) => !name.includes("{{"));
  if (volume !== undefined) return { label: "View volume", href: getVolumePath(volume) };
  if (action?.kind === "requests") return { label: "View requests", href: `${getServicePath(about)}/requests` };
  if (action?.kind === "revision")
    return { label: "View revision", href: `${getStackPath(about.name)}/history/${action.number}` };
  if (action?.kind === "rotation")
    return { label: `View ${action.of}`, href: getResourcePath(action.of, { id: "", name: action.name }) };
  if (topic !== undefined) return { label: `View ${topic}`, href: `/${topic}` };
  if (about.kind === "service") return { label: "View service", href: getServicePath(about) };
  if (about.kind === "node") return { label: "View node", href: getNodePath(about) };
  if (about.name === "access" || about.name === "images")
    return { label: `View ${about.name}`, href: `/${about.name}` };
  return { label: "View nodes", href: "/nodes" };
}

/** Returns the page of the object that has the problem. */
export function getObjectPath(problem: Problem): string {
  const { about } = problem;
  if (about.kind === "service") return getServicePath(about);
  if (about.kind === "stack") return getStackPath(about.name);
  return about.kind === "node" ? getNodePath(about) : getProblemTarget(problem).href;
}

/** The button for the problem's next step. A user who may not take that step gets a link to more information instead. */
export function ProblemAction({ problem }: { readonly problem: Problem }): ReactNode {
  const { about, topic, action, task } = problem;
  const service = useClusterSelector(({ tables }) => tables.service.get(about.id));
  const node = useClusterSelector(({ tables }) =>
    action?.kind === "activate" ? tables.node.get(action.node) : undefined,
  );
  const canDeploy = usePermission("deploy", service?.stack);
  const isAdmin = usePermission("admin");
  if (service === undefined || topic !== undefined || action?.kind === "rotation")
    return <LinkButton {...getProblemTarget(problem)} />;
  const path = getServicePath(service);
  if (isAdmin && node !== undefined) return <ActivateNode node={node} />;
  if (canDeploy && action?.kind === "rollback") return <RollBack service={service} />;
  if (canDeploy && action?.kind === "promote") return <PromoteAction service={service} />;
  if (canDeploy && action?.kind === "dismiss") return <DismissAction service={service} />;
  if (canDeploy && action?.kind === "edit") return <LinkButton label="Edit service" href={`${path}/edit`} />;
  if (task !== undefined) return <LinkButton label="View logs" href={`/tasks/${task}/logs`} />;
  if (action?.kind === "logs") return <LinkButton label="View logs" href={`${path}/logs`} />;
  if (action?.kind === "dismiss") return <LinkButton label="View history" href={`${path}/history`} />;
  return <LinkButton label="View tasks" href={`${path}/tasks`} />;
}

function LinkButton({ label, href }: LinkTarget): ReactNode {
  const [location] = useLocation();
  return location === href || (href.startsWith("/volumes/") && location.startsWith(`${href}/`)) ? undefined : (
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

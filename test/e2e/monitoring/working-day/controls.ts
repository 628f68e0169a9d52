import type { Task } from "../../../../model/api/responses.ts";
import type { AccessRole } from "../../../../model/cluster/access.ts";
import { listContainers, readApi } from "./cluster.ts";
import type { Stack } from "./stack.ts";

/**
 * The buttons, menu items and tabs of a page. Each control is listed under the least privileged role that can see it.
 */
export interface PageControls extends Partial<Record<AccessRole, readonly string[]>> {
  readonly path: string;
  /** Links that only the `view` role sees, in place of an action. */
  readonly viewOnly?: readonly string[];
}

export function selectControls(page: PageControls, role: AccessRole): readonly string[] {
  const { view = [], viewOnly = [], deploy = [], admin = [] } = page;
  const additional = { view: viewOnly, deploy, admin: [...deploy, ...admin] }[role];
  return [...view, ...additional].sort();
}

const rollbackProblem = { viewOnly: ["View logs"], deploy: ["Dismiss"] };

/** The pages that do not belong to a stack, with the controls that they have at the end of the simulated day. */
export const clusterPages: readonly PageControls[] = [
  { path: "/", ...rollbackProblem },
  { path: "/stacks", deploy: ["Deploy a stack"] },
  { path: "/services", deploy: ["Create service"] },
  { path: "/jobs", deploy: ["Run now"] },
  { path: "/routes", admin: ["Edit settings", "Select nodes"] },
  { path: "/volumes" },
  { path: "/backups", deploy: ["Back up now"], admin: ["Add target", "Edit", "Back up cluster state", "Remove"] },
  { path: "/images", deploy: ["Prune", "Remove"] },
  { path: "/networks", deploy: ["Create network"] },
  { path: "/networks/ingress" },
  { path: "/secrets", deploy: ["Create secret"] },
  { path: "/configs", deploy: ["Create config"] },
  { path: "/nodes", admin: ["Add node", "Edit labels", "Drain", "Pause", "Promote", "Demote", "Remove"] },
  { path: "/nodes/w1", admin: ["Edit labels", "Drain", "Pause", "Promote", "Remove", "Show log", "What if w1 fails?"] },
  { path: "/alerts", ...rollbackProblem, admin: ["Add webhook"] },
  { path: "/activity", admin: ["Audit log", "Events"] },
  { path: "/access", admin: ["Grant access", "Revoke"] },
];

/**
 * Returns the pages of a stack and of its objects, with the controls that they have at the end of the simulated day.
 */
export async function listStackPages({ name }: Stack): Promise<readonly PageControls[]> {
  const stackTabs = ["Services", "Logs", "Resources", "History", "Compose"];
  const stackActions = ["Edit and deploy", "Restart", "Stop", "Remove"];
  const serviceTabs = ["Summary", "Tasks", "Logs", "Usage", "History", "Compose", "Spec"];
  const serviceActions = ["Edit", "Scale", "Restart", "Rebalance", "Stop", "Remove", "Console"];
  const webPage = (tab: string, view: readonly string[] = [], deploy: readonly string[] = []): PageControls => ({
    path: `/services/${name}_web/${tab}`,
    view: [...serviceTabs, ...view],
    viewOnly: rollbackProblem.viewOnly,
    deploy: [...serviceActions, "Dismiss", ...deploy],
  });
  const volumeTabs = ["Summary", "Backup runs"];
  const task = await findTaskPath(`${name}_web`);
  return [
    { path: `/stacks/${name}`, ...rollbackProblem, view: stackTabs, deploy: [...stackActions, "Dismiss"] },
    { path: `/stacks/${name}/logs`, view: [...stackTabs, "Download"], deploy: stackActions },
    { path: `/stacks/${name}/resources`, view: stackTabs, deploy: stackActions },
    { path: `/stacks/${name}/compose`, view: stackTabs, deploy: stackActions },
    webPage("summary"),
    webPage("tasks"),
    webPage("logs", ["Download"]),
    webPage("use"),
    webPage("history", ["Show log"], ["Roll back to this revision"]),
    webPage("compose", [], ["Edit and deploy"]),
    webPage("settings"),
    { path: `/services/${name}_db`, view: serviceTabs, deploy: serviceActions },
    {
      path: `/services/${name}_report`,
      view: [...serviceTabs, "Runs"],
      deploy: ["Edit", "Run now", "Stop", "Remove", "Console"],
    },
    { path: task, view: ["Logs", "Usage", "Events", "Download"], deploy: ["Terminal", "Files"] },
    {
      path: `/volumes/${name}_data`,
      view: volumeTabs,
      deploy: [
        "Move",
        "Back up now",
        "Use another service's backup",
        "Backup settings",
        "Verify",
        "Restore",
        "Download",
        "Set up a standby copy",
      ],
      admin: ["Download this copy"],
    },
    { path: `/volumes/${name}_data/runs`, view: volumeTabs, deploy: ["Move", "Back up now"] },
    { path: `/networks/${name}_default`, deploy: ["Remove"] },
    { path: `/secrets/${name}_password`, deploy: ["Rotate", "Remove"] },
    { path: `/configs/${name}_banner`, deploy: ["Rotate", "Remove", "Download"] },
  ];
}

/** Returns the page of a running task of the service. */
export async function findTaskPath(service: string): Promise<string> {
  const [container] = await listContainers(service);
  const tasks = await readApi<readonly Task[]>("/tasks");
  const task = tasks.find(({ Status }) => container && Status.ContainerStatus?.ContainerID === container.id);
  if (task === undefined) throw new Error(`${service} has no running task`);
  return `/tasks/${task.ID}`;
}

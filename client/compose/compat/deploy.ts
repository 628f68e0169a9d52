import { type Api, ignoreNotFound } from "../../api/api.ts";
import type { ClientContext } from "../../context.ts";
import { CliError } from "../../error.ts";
import { prepareDeployment } from "../../stack/prepare.ts";
import type { Deployment } from "../../stack/request.ts";
import { listStackServices } from "../../stack/services.ts";
import { createObjects, resolveServices } from "./objects.ts";
import { planOrder } from "./order.ts";
import { listRemovals, removeObjects } from "./prune.ts";
import { type Progress, runSteps } from "./steps.ts";

/** More than the rounds of `stack rm`, so that a concurrent deploy finishes last and leaves a complete stack. */
const maxAttempts = 5;

/** Runs a deploy in the client, for managers that have no stack revisions. Returns the exit code. */
export async function deployFromClient(context: ClientContext, deployment: Deployment): Promise<number> {
  const { terminal } = context;
  if (deployment.options.message !== undefined)
    terminal.warn("--message is not recorded until all managers have been upgraded\n");
  for (let attempts = 1; ; attempts += 1) {
    const current = attempts === 1 ? deployment : await prepareDeployment(context, deployment);
    const result = await attemptDeploy(context, current, attempts === maxAttempts);
    if (result !== "removed") return result;
    terminal.printLine(`Stack ${deployment.stack} was removed during the deploy; deploying it again`);
  }
}

async function attemptDeploy(
  context: ClientContext,
  deployment: Deployment,
  isLast: boolean,
): Promise<number | "removed"> {
  const { api } = context;
  const { stack, plan, services } = deployment;
  const order = await planOrder(api, deployment);
  const files = await createObjects(context, deployment);
  const progress: Progress = { written: new Map(), hasWaited: false };
  // A removal during a wait is newer than this deploy, and must not be undone.
  const mayRetry = (): boolean => !isLast && !progress.hasWaited;
  try {
    const resolved = await resolveServices(api, deployment, files);
    if (!(await runSteps(context, { ...deployment, services: resolved, order, progress }))) return 1;
    if (mayRetry() && (await isPartlyRemoved(api, stack, progress))) return "removed";
  } catch (error) {
    const paths = [
      ...plan.networks.map(({ Name }) => `/networks/${encodeURIComponent(Name)}`),
      ...files.map(({ kind, name }) => `/${kind}s/${encodeURIComponent(name)}`),
      ...services.flatMap(({ before }) => (before === undefined ? [] : [`/services/${before.ID}`])),
    ];
    if (error instanceof CliError && mayRetry() && (await isAnyRemoved(api, paths))) return "removed";
    throw error;
  }
  // After a failure, a rollback may still need these objects.
  await removeObjects(context, await listRemovals(api, deployment, files, await api.get("/services")));
  return 0;
}

/** If all services are gone, the stack counts as removed after the deploy. */
async function isPartlyRemoved(api: Api, stack: string, { written }: Progress): Promise<boolean> {
  const remaining = (await listStackServices(api, stack)).filter(({ ID, Spec }) => written.get(Spec.Name)?.id === ID);
  return remaining.length > 0 && remaining.length < written.size;
}

async function isAnyRemoved(api: Api, paths: readonly string[]): Promise<boolean> {
  for (const path of paths) if ((await ignoreNotFound(api.get(path))) === undefined) return true;
  return false;
}

import type { Network } from "../../model/api/responses.ts";
import { type Api, ApiFailure } from "../api/client.ts";
import { filtersOf } from "../api/filters.ts";
import type { Context } from "../command.ts";
import { type NetworkRequest, namespaceLabel, type StackPlan } from "../compose/plan.ts";
import { CliFailure } from "../failure.ts";
import type { Awaited } from "../service/convergence.ts";
import { differingKeys } from "./networks.ts";
import { type Deployment, type Progress, putServices, stackServices } from "./put-services.ts";
import { removeOutdated, storeFiles } from "./store-file.ts";

export type Request = Omit<Deployment, "secrets" | "configs" | "progress"> & { readonly plan: StackPlan };

const triesMax = 5;

/**
 * Creates or updates all objects of a stack. Returns undefined if a dependency fails to start. Other clients may deploy
 * or remove the stack concurrently, so this adopts objects that they create and recreates objects that they remove. The
 * stack ends up either complete or absent.
 */
export async function putStack(context: Context, request: Request): Promise<readonly Awaited[] | undefined> {
  for (let tries = 1; ; tries += 1) {
    const progress: Progress = { made: [], hasWaited: false };
    // A removal while the deploy is waiting for a service is intentional, so do not recreate the stack.
    const isLast = (): boolean => progress.hasWaited || tries === triesMax;
    try {
      const awaited = await putOnce(context, request, progress);
      if (awaited === undefined || isLast() || !(await isTorn(context.api, request.stack, awaited))) return awaited;
    } catch (error) {
      if (!(error instanceof CliFailure) || isLast() || !(await isAnyGone(context.api, progress.made))) throw error;
    }
    context.terminal.printLine(`Stack ${request.stack} was removed during the deploy; deploying it again`);
  }
}

async function putOnce(context: Context, { plan, ...request }: Request, progress: Progress) {
  await createNetworks(context, request.stack, plan.networks);
  progress.made.push(...plan.networks.map(({ Name }) => `/networks/${encodeURIComponent(Name)}`));
  const secrets = await storeFiles(context, "secret", plan.secrets);
  const configs = await storeFiles(context, "config", plan.configs);
  for (const { kind, renamed } of [secrets, configs]) {
    progress.made.push(...[...renamed.values()].map((name) => `/${kind}s/${encodeURIComponent(name)}`));
  }
  const awaited = await putServices(context, { ...request, secrets, configs, progress });
  if (awaited !== undefined) for (const stock of [secrets, configs]) await removeOutdated(context, stock);
  return awaited;
}

async function createNetworks(context: Context, stack: string, wanted: readonly NetworkRequest[]): Promise<void> {
  const existing = await networksByName(context.api, stack);
  for (const network of wanted) {
    const found = existing.get(network.Name);
    const keys = found === undefined ? "" : differingKeys(found, network).join(", ");
    if (keys === "") continue;
    context.terminal.warn(
      `network ${network.Name} differs from the file in ${keys}, but networks cannot be updated: rename it to create a new network\n`,
    );
  }
  for (const network of wanted.filter(({ Name }) => !existing.has(Name))) {
    context.terminal.printLine(`Creating network ${network.Name}`);
    try {
      await context.api.post("/networks/create", { body: network });
    } catch (error) {
      // A concurrent deploy created the network first. Reuse it unchanged, like any existing network.
      const isTaken = error instanceof ApiFailure && error.status === 409;
      if (!isTaken || !(await networksByName(context.api, stack)).has(network.Name)) throw error;
    }
  }
}

async function networksByName(api: Api, stack: string): Promise<ReadonlyMap<string, Network>> {
  const filters = filtersOf([], { label: [`${namespaceLabel}=${stack}`] });
  return new Map((await api.get<readonly Network[]>("/networks", { filters })).map((one) => [one.Name, one]));
}

/** Whether some but not all services were removed. If all were removed, the removal came after the deploy. */
async function isTorn(api: Api, stack: string, awaited: readonly Awaited[]): Promise<boolean> {
  const there = new Set((await stackServices(api, stack)).map(({ ID }) => ID));
  const left = awaited.filter(({ id }) => there.has(id));
  return left.length > 0 && left.length < awaited.length;
}

async function isAnyGone(api: Api, paths: readonly string[]): Promise<boolean> {
  for (const path of paths) {
    try {
      await api.get(path);
    } catch (error) {
      if (error instanceof ApiFailure && error.status === 404) return true;
      throw error;
    }
  }
  return false;
}

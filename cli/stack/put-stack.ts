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
 * Creates or updates all that a stack consists of. Undefined if a service that others depend on does not run. Others
 * may deploy or remove the stack at the same time: what they have made is taken over, and what they have removed is
 * made again, so that the stack is there as a whole or not at all.
 */
export async function putStack(context: Context, request: Request): Promise<readonly Awaited[] | undefined> {
  for (let tries = 1; ; tries += 1) {
    const progress: Progress = { made: [], hasWaited: false };
    // If the stack is removed while its deploy waits for a service, that is meant, and nothing is made again.
    const isLast = (): boolean => progress.hasWaited || tries === triesMax;
    try {
      const awaited = await putOnce(context, request, progress);
      if (awaited === undefined || isLast() || !(await isTorn(context.api, request.stack, awaited))) return awaited;
    } catch (error) {
      if (!(error instanceof CliFailure) || isLast() || !(await isAnyGone(context.api, progress.made))) throw error;
    }
    context.terminal.printLine(`Stack ${request.stack} was removed meanwhile: deploying it again`);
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
      `network ${network.Name} differs from the file in ${keys}, and stays as it is: give it another name to get a new one\n`,
    );
  }
  for (const network of wanted.filter(({ Name }) => !existing.has(Name))) {
    context.terminal.printLine(`Creating network ${network.Name}`);
    try {
      await context.api.post("/networks/create", { body: network });
    } catch (error) {
      // Another deploy of the stack has made the network first. It stays as it is, like one from an earlier deploy.
      const isTaken = error instanceof ApiFailure && error.status === 409;
      if (!isTaken || !(await networksByName(context.api, stack)).has(network.Name)) throw error;
    }
  }
}

async function networksByName(api: Api, stack: string): Promise<ReadonlyMap<string, Network>> {
  const filters = filtersOf([], { label: [`${namespaceLabel}=${stack}`] });
  return new Map((await api.get<readonly Network[]>("/networks", { filters })).map((one) => [one.Name, one]));
}

/** Whether only some of the services are gone. If all are, the stack was removed after it was deployed. */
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

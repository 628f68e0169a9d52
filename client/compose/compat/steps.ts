import { assertPresent } from "../../../base/assert.ts";
import type { Service } from "../../../model/api/responses.ts";
import { type DeployOrder, type DeployStep, toStoppedSpec } from "../../../model/stack/order.ts";
import { getRouteLabels } from "../../../model/stack/route-handover.ts";
import { describeReservation, listUnusedReservations } from "../../../model/stack/route-reservations.ts";
import { ApiError } from "../../api/api.ts";
import type { ClientContext } from "../../context.ts";
import { isDeepEqual } from "../../equal.ts";
import { CliError } from "../../error.ts";
import type { WaitTarget } from "../../service/convergence.ts";
import { sendSpec } from "../../service/spec/send.ts";
import { reportKeptImages, waitForServices } from "../../service/wait.ts";
import { removeIfExists } from "../../stack/remove.ts";
import type { Deployment } from "../../stack/request.ts";
import { checkRouteAuth } from "../../stack/route-auth.ts";
import { listStackServices } from "../../stack/services.ts";
import { namespaceLabel } from "../convert/stack-plan.ts";
import { writeService } from "./services.ts";

export interface Progress {
  readonly written: Map<string, WaitTarget>;
  hasWaited: boolean;
}

type Run = Deployment & { readonly order: DeployOrder; readonly progress: Progress };

/** Runs the steps that `orderDeploy` has computed. Returns false if a service has failed. */
export async function runSteps(context: ClientContext, run: Run): Promise<boolean> {
  const { order, progress, existing } = run;
  let reserved: DeployOrder["reservations"] = [];
  try {
    for (const step of order.steps) {
      if (step.kind === "unreserve") await unreserve(context, run);
      else if ("name" in step) await change(context, run, step);
      else if ((await (step.kind === "wait" ? wait(context, run, step) : verify(context, run))) !== 0) return false;
      if (step.kind === "reserve") reserved = order.reservations.slice(0, reserved.length + 1);
      if (step.kind === "unreserve") reserved = [];
    }
    return true;
  } catch (error) {
    // After any other error, such as a timeout, the first service may have changed.
    if (progress.written.size === 0 && error instanceof ApiError && error.status < 500) {
      const created = reserved.filter(({ Name }) => !existing.some(({ Spec }) => Spec.Name === Name));
      for (const { Name } of created) await removeIfExists(context.api, `/services/${Name}`);
      reserved = reserved.filter((spec) => !created.includes(spec));
    }
    throw error;
  } finally {
    for (const spec of reserved) context.terminal.warn(`${describeReservation(spec)}\n`);
  }
}

async function change(context: ClientContext, run: Run, { kind, name }: DeployStep & { name: string }): Promise<void> {
  const before = run.existing.find(({ Spec }) => Spec.Name === name);
  if (kind === "stop" && before !== undefined) {
    context.terminal.printLine(`Stopping service ${name}`);
    await sendSpec(context.api, before, toStoppedSpec(before.Spec));
    return;
  }
  await requireHandovers(context, run, name);
  if (kind === "remove") return remove(context, assertPresent(before, name));
  const reservations = run.order.reservations.map((spec) => ({ key: name, before, spec }));
  const service = [...run.services, ...reservations].find(({ spec }) => spec.Name === name);
  const target = await writeService(context, run, assertPresent(service, name), run.progress.hasWaited);
  if (kind === "write") run.progress.written.set(name, target);
}

async function unreserve(context: ClientContext, { stack, services }: Run): Promise<void> {
  const specs = services.map(({ spec }) => spec);
  for (const unused of listUnusedReservations(await listStackServices(context.api, stack), specs))
    if (unused.Spec.Labels[namespaceLabel] === stack) await remove(context, unused);
}

async function remove({ api, terminal }: ClientContext, { ID, Spec }: Service): Promise<void> {
  terminal.printLine(`Removing service ${Spec.Name}`);
  await removeIfExists(api, `/services/${ID}`);
}

async function wait(context: ClientContext, run: Run, step: DeployStep & { kind: "wait" }): Promise<number> {
  const [{ options, order }, { written }] = [run, run.progress];
  if (options.detach === true) return 0;
  run.progress.hasWaited = true;
  const targets = [...new Set([...step.running, ...step.released])].flatMap((name) => written.get(name) ?? []);
  const peers = [...written.values()].filter((target) => !targets.includes(target));
  const names = order.steps.flatMap((each) => (each.kind === "write" ? each.name : []));
  const left = names.slice(written.size).join(", ");
  const interruptHint = `${left === "" ? "" : `Services not deployed: ${left}. `}To continue, run the command again.`;
  const exitCode = await waitForServices(context, targets, { ...options, skipsMonitor: true, peers, interruptHint });
  if (exitCode !== 0 && left !== "") context.terminal.warn(`services not deployed: ${left}\n`);
  return exitCode;
}

async function verify(context: ClientContext, run: Run): Promise<number> {
  const { options, progress } = run;
  const targets = [...progress.written.values()];
  if (options.detach === true) return reportKeptImages(context, targets);
  progress.hasWaited = true;
  const interruptHint = "The update continues in the background. To finish pruning, run the command again.";
  const exitCode = await waitForServices(context, targets, { ...options, ...(options.prune && { interruptHint }) });
  return exitCode || checkRouteAuth(context, run, [...progress.written.keys()]);
}

/** Throws if an automatic rollback has undone the first step of a handover. A detached deploy does not wait for that step. */
async function requireHandovers({ api }: ClientContext, { services, order }: Run, name: string): Promise<void> {
  for (const { spec } of services) {
    const handover = order.handovers.find(({ first, last }) => first === spec.Name && last === name);
    if (handover === undefined) continue;
    const { Spec } = await api.get<Service>(`/services/${encodeURIComponent(spec.Name)}`);
    if (isDeepEqual(getRouteLabels(Spec), getRouteLabels(spec))) continue;
    throw new CliError(
      `failed to move the protected route ${handover.url}: the routes of ${spec.Name} were rolled back or changed during the deploy, so ${name} was not deployed. ` +
        `Run: skein service explain ${spec.Name}`,
    );
  }
}

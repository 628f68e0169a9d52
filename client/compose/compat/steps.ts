import { assertPresent } from "../../../base/assert.ts";
import type { Service } from "../../../model/api/responses.ts";
import type { DeployOrder, DeployStep } from "../../../model/stack/order.ts";
import { getRouteLabels } from "../../../model/stack/route-handover.ts";
import { describeReservation, listUnusedReservations } from "../../../model/stack/route-reservations.ts";
import { ApiError } from "../../api/api.ts";
import type { ClientContext } from "../../context.ts";
import { isDeepEqual } from "../../equal.ts";
import { CliError } from "../../error.ts";
import type { WaitTarget } from "../../service/convergence.ts";
import { reportKeptImages, waitForServices } from "../../service/wait.ts";
import { removeIfExists } from "../../stack/remove.ts";
import type { Deployment, FileService } from "../../stack/request.ts";
import { checkRouteAuth } from "../../stack/route-auth.ts";
import { listStackServices } from "../../stack/services.ts";
import { namespaceLabel } from "../convert/stack-plan.ts";
import { stopService, writeService } from "./services.ts";

/** Runs the steps that `orderDeploy` has computed. */
export class StepRunner {
  readonly #context: ClientContext;
  readonly #deployment: Deployment;
  readonly #order: DeployOrder;
  readonly #written = new Map<string, WaitTarget>();
  #reservations: readonly (FileService & { readonly id: string })[] = [];
  #hasWaited = false;

  constructor(context: ClientContext, deployment: Deployment, order: DeployOrder) {
    this.#context = context;
    this.#deployment = deployment;
    this.#order = order;
  }

  get hasWaited(): boolean {
    return this.#hasWaited;
  }

  get writtenIds(): readonly string[] {
    return [...this.#written.values()].map(({ id }) => id);
  }

  /** Returns false if a service has failed. */
  async run(): Promise<boolean> {
    const { api, terminal } = this.#context;
    try {
      for (const step of this.#order.steps) if ((await this.#take(step)) !== 0) return false;
      return true;
    } catch (error) {
      // After any other error, such as a timeout, the first service may have changed.
      if (this.#written.size === 0 && error instanceof ApiError && error.status < 500) {
        for (const { id, before } of this.#reservations)
          if (before === undefined) await removeIfExists(api, `/services/${id}`);
        this.#reservations = this.#reservations.filter(({ before }) => before !== undefined);
      }
      throw error;
    } finally {
      for (const { spec } of this.#reservations) terminal.warn(`${describeReservation(spec)}\n`);
    }
  }

  /** Returns the exit code. */
  async #take(step: DeployStep): Promise<number> {
    if (step.kind === "wait") return this.#wait([...step.running, ...step.released]);
    if (step.kind === "verify") return this.#verify();
    await (step.kind === "unreserve" ? this.#unreserve() : this.#change(step));
    return 0;
  }

  async #change({ kind, name }: DeployStep & { readonly name: string }): Promise<void> {
    const { services, existing } = this.#deployment;
    const before = existing.find(({ Spec }) => Spec.Name === name);
    if (kind === "stop") return stopService(this.#context, assertPresent(before, name));
    await this.#requireHandovers(name);
    if (kind === "remove") return this.#remove(assertPresent(before, name));
    const reservations = this.#order.reservations.map((spec) => ({ key: name, before, spec }));
    const found = [...services, ...reservations].find(({ spec }) => spec.Name === name);
    const service = assertPresent(found, name);
    const target = await writeService(this.#context, this.#deployment, service, this.#hasWaited);
    if (kind === "write") this.#written.set(name, target);
    else this.#reservations = [...this.#reservations, { ...service, id: target.id }];
  }

  async #unreserve(): Promise<void> {
    const current = await listStackServices(this.#context.api, this.#deployment.stack);
    const specs = this.#deployment.services.map(({ spec }) => spec);
    for (const unused of listUnusedReservations(current, specs)) await this.#remove(unused);
    this.#reservations = [];
  }

  async #remove({ ID, Spec }: Service): Promise<void> {
    if (Spec.Labels[namespaceLabel] !== this.#deployment.stack) return;
    this.#context.terminal.printLine(`Removing service ${Spec.Name}`);
    await removeIfExists(this.#context.api, `/services/${ID}`);
  }

  async #wait(names: readonly string[]): Promise<number> {
    const { options } = this.#deployment;
    if (options.detach === true) return 0;
    this.#hasWaited = true;
    const targets = [...new Set(names)].flatMap((name) => this.#written.get(name) ?? []);
    const peers = [...this.#written.values()].filter((target) => !targets.includes(target));
    const left = this.#order.steps
      .flatMap((step) => (step.kind === "write" && !this.#written.has(step.name) ? [step.name] : []))
      .join(", ");
    const interruptHint = `${left === "" ? "" : `Services not deployed: ${left}. `}To continue, run the command again.`;
    const exitCode = await waitForServices(this.#context, targets, {
      ...options,
      skipsMonitor: true,
      peers,
      interruptHint,
    });
    if (exitCode !== 0 && left !== "") this.#context.terminal.warn(`services not deployed: ${left}\n`);
    return exitCode;
  }

  async #verify(): Promise<number> {
    const { options } = this.#deployment;
    const targets = [...this.#written.values()];
    if (options.detach === true) return reportKeptImages(this.#context, targets);
    this.#hasWaited = true;
    const interruptHint = "The update continues in the background. To finish pruning, run the command again.";
    return (
      (await waitForServices(this.#context, targets, {
        ...options,
        ...(options.prune === true && { interruptHint }),
      })) || checkRouteAuth(this.#context, this.#deployment, [...this.#written.keys()])
    );
  }

  /** Throws if an automatic rollback has undone the first step of a handover. A detached deploy does not wait for that step. */
  async #requireHandovers(name: string): Promise<void> {
    for (const { spec } of this.#deployment.services) {
      const handover = this.#order.handovers.find(({ first, last }) => first === spec.Name && last === name);
      if (handover === undefined) continue;
      const { Spec } = await this.#context.api.get<Service>(`/services/${encodeURIComponent(spec.Name)}`);
      if (isDeepEqual(getRouteLabels(Spec), getRouteLabels(spec))) continue;
      throw new CliError(
        `failed to move the protected route ${handover.url}: the routes of ${spec.Name} were rolled back or changed during the deploy, so ${name} was not deployed. ` +
          `Run: skein service explain ${spec.Name}`,
      );
    }
  }
}

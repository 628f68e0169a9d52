import { useSyncExternalStore } from "react";
import { getErrorMessage } from "../../../../base/error.ts";
import type { StackChange } from "../../../../client/stack/changes.ts";
import { deployStack } from "../../../../client/stack/deploy-stack.ts";
import { readMountState } from "../../../../client/stack/mount-state.ts";
import { previewStack } from "../../../../client/stack/preview.ts";
import { createBrowserContext } from "./context.ts";
import { addDroppedFiles, type Draft, emptyDraft, readDraft } from "./draft.ts";

export interface DeployState {
  /** A deploy is `running` while it needs this tab, and `watching` once the managers have accepted it. */
  readonly step: "edit" | "plan" | "running" | "watching" | "detached" | "done" | "failed";
  readonly draft: Draft;
  readonly stack: string;
  readonly changes: readonly StackChange[];
  readonly warnings: readonly string[];
  /** The output that the CLI would have printed. */
  readonly output: string;
  readonly error: string;
  readonly isBusy: boolean;
}

const initialState: DeployState = {
  step: "edit",
  draft: emptyDraft,
  stack: "",
  changes: [],
  warnings: [],
  output: "",
  error: "",
  isBusy: false,
};

/**
 * The state of the current deploy in this browser tab. The deploy continues if the user opens another page. The state
 * is never persisted, because compose files may contain passwords.
 */
class Deployment {
  #state = initialState;
  #abortController = new AbortController();
  readonly #listeners = new Set<() => void>();

  readonly snapshot = (): DeployState => this.#state;

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  };

  /** Returns to the editor and cancels planning. Does nothing while a deploy is running. */
  edit(part: Partial<Draft> = {}): void {
    if (this.#state.step === "running" || this.#state.step === "watching") return;
    this.stop();
    this.#updateState({ ...initialState, draft: { ...this.#state.draft, ...part } });
  }

  add(files: readonly File[]): void {
    this.#attempt(async () => this.edit(await addDroppedFiles(this.#state.draft, files)));
  }

  plan(): void {
    this.#attempt((signal) => this.#plan(signal));
  }

  /** Deploys only the plan that was shown. If the plan has changed, shows the new plan instead. */
  deploy(): void {
    this.#attempt(async (signal) => {
      const reviewedPlan = JSON.stringify(this.#state.changes);
      await this.#plan(signal);
      if (JSON.stringify(this.#state.changes) !== reviewedPlan)
        throw new Error("The stack has changed since this plan was created. Review the updated plan.");
      await this.#run(signal);
    });
  }

  /** Like Ctrl-C, this does not stop a deploy that the managers have accepted. */
  stop(): void {
    this.#abortController.abort(
      new Error("Deploy stopped. Changes that a manager had already accepted were not rolled back."),
    );
  }

  /** Reads the draft again with the deployed services, because an upload must not replace a bind mount that has data. */
  async #readDraft(signal: AbortSignal): Promise<ReturnType<typeof readDraft>> {
    const { draft } = this.#state;
    const { api } = createBrowserContext(undefined, signal);
    return readDraft(draft, await readMountState(api, readDraft(draft).request.stack));
  }

  async #plan(signal: AbortSignal): Promise<void> {
    const { request, warnings } = await this.#readDraft(signal);
    const allWarnings = new Set(warnings);
    const changes = await previewStack(
      createBrowserContext((text) => allWarnings.add(text.trim()), signal),
      request,
    );
    signal.throwIfAborted();
    this.#updateState({ step: "plan", stack: request.stack, changes, warnings: [...allWarnings] });
  }

  async #run(signal: AbortSignal): Promise<void> {
    const confirmUnload = (event: Event): void => event.preventDefault();
    addEventListener("beforeunload", confirmUnload);
    this.#updateState({ step: "running" });
    try {
      const context = createBrowserContext((text) => this.#updateState({ output: this.#state.output + text }), signal);
      const onAccepted = (): void => {
        removeEventListener("beforeunload", confirmUnload);
        this.#updateState({ step: "watching" });
      };
      const code = await deployStack(context, { ...(await this.#readDraft(signal)).request, onAccepted });
      this.#updateState({ step: code === 0 ? "done" : "failed" });
    } catch (error) {
      const isDetached = signal.aborted && this.#state.step === "watching";
      this.#updateState(isDetached ? { step: "detached" } : { step: "failed", error: getErrorMessage(error) });
    } finally {
      removeEventListener("beforeunload", confirmUnload);
    }
  }

  #attempt(work: (signal: AbortSignal) => Promise<void>): void {
    if (this.#state.isBusy) return;
    this.#abortController = new AbortController();
    const { signal } = this.#abortController;
    this.#updateState({ isBusy: true, error: "" });
    work(signal).then(
      () => this.#updateState({ isBusy: false }),
      (error: unknown) => signal.aborted || this.#updateState({ isBusy: false, error: getErrorMessage(error) }),
    );
  }

  #updateState(part: Partial<DeployState>): void {
    this.#state = { ...this.#state, ...part };
    for (const listener of this.#listeners) listener();
  }
}

export const deployment = new Deployment();

export function useDeployment(): DeployState {
  return useSyncExternalStore(deployment.subscribe, deployment.snapshot);
}

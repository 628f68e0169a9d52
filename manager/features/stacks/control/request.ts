import { assertPresent } from "../../../../base/assert.ts";
import type { Pausable } from "../../../../base/pausable.ts";
import type { Command, CommandEnvelope, CommandResult } from "../../../../model/cluster/command.ts";
import type { Loss } from "../../../../model/cluster/loss.ts";
import type { NetworkSpec } from "../../../../model/network/network.ts";
import type { SecretOrConfigSpec } from "../../../../model/service/secret.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { SkeinError } from "../../../../model/shared/error.ts";
import type { ComposeTakeover } from "../../../../model/stack/compose-takeover.ts";
import type { PreviewOptions } from "../../../../model/stack/preview.ts";
import type { PlannedService, StackPlan } from "../../../../model/stack/stack.ts";
import type { Context } from "../../../control/context.ts";
import { createDraft, type Draft, mergeDraft } from "../../../store/draft.ts";

export interface RequestOptions extends Pick<StackPlan, "grantId"> {
  /** The stack's name. */
  readonly id: string;
  readonly message?: string;
  readonly isDryRun?: boolean;
  readonly timeoutMs?: number;
  /** The request's idempotency key. It is stored in the revision, because a large request takes several commands. */
  readonly requestKey?: string;
  /** Set if an earlier command has stored a part of this request. */
  readonly isResumed?: boolean;
}

export interface DeployRequest extends RequestOptions, Pick<StackPlan, "dnsNames" | "pruneExcept"> {
  readonly services: readonly RequestedService[];
  readonly networks: readonly NetworkSpec[];
  readonly secrets: readonly SecretOrConfigSpec[];
  readonly configs: readonly SecretOrConfigSpec[];
  readonly isAtomic?: boolean;
  readonly preview?: PreviewOptions;
  readonly takeover?: Pick<ComposeTakeover, "project" | "nodeId"> & { readonly isInferred?: boolean };
  /** The losses that concern Docker Compose, which the cluster state does not show. */
  readonly composeLosses?: readonly Loss[];
  /** The services of inactive profiles, which are still in the file. */
  readonly inactive?: readonly string[];
  readonly warnings: readonly string[];
}

export interface RequestedService extends Pick<PlannedService, "dependsOn" | "extensionLabels" | "isPushed"> {
  readonly spec: ServiceSpec;
  readonly registryAuth?: string;
  readonly storedImage?: string;
  readonly tagsImage?: true;
}

/** The user for whom the commands of a revision are authorized and audited. */
export interface Actor {
  readonly author: Omit<CommandEnvelope, "key">;
  readonly context: Context;
}

export function asAutomatic({ author, context }: Actor): Actor {
  return { author: { ...author, isAutomatic: true }, context };
}

export function toActor({ by, askedFrom, caller }: CommandEnvelope, context: Context): Actor {
  const author = { ...(by !== undefined && { by }), ...(askedFrom && { askedFrom }), ...(caller && { caller }) };
  return { author, context };
}

/** Executes a command exactly as if the user had sent it. If it throws, the draft is unchanged. */
export function executeAs(draft: Draft, command: Command, { author, context }: Actor): CommandResult {
  const execute = assertPresent(context.execute, "the context of a compound command");
  const nested = createDraft(draft);
  const result = execute(nested, { ...command, ...author }, context);
  mergeDraft(draft, nested);
  return result;
}

/** Adds the object to the message of an error, and keeps the error's class and status. */
export function withSubject<Result>(subject: string, work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    if (error instanceof SkeinError) error.message = `${subject}: ${error.message}`;
    throw error;
  }
}

/** Returns a rejection instead of throwing it. */
export function* attempt<Result>(work: Pausable<Result>): Pausable<Result | SkeinError> {
  try {
    return yield* work;
  } catch (error) {
    if (error instanceof SkeinError) return error;
    throw error;
  }
}

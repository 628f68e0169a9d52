import type { StackDeployResponse, StackRevisionSummary } from "../../model/stack/api.ts";
import { type Api, ignoreNotFound } from "../api/api.ts";
import { ifRevisionsSupported } from "../compat/stack-revisions.ts";
import type { ClientContext } from "../context.ts";
import { CliError } from "../error.ts";

export function getStackPath(stack: string): string {
  return `/skein/v1/stacks/${encodeURIComponent(stack)}`;
}

/** Returns the stack's history, oldest first, or undefined if the managers are too old to keep a history. */
export function findRevisions(api: Api, stack: string): Promise<readonly StackRevisionSummary[] | undefined> {
  return ifRevisionsSupported(
    ignoreNotFound(api.get<readonly StackRevisionSummary[]>(`${getStackPath(stack)}/revisions`)),
  );
}

export async function listRevisions(api: Api, stack: string): Promise<readonly StackRevisionSummary[]> {
  return (await findRevisions(api, stack)) ?? rejectOlderManagers("the stack history");
}

export function rejectOlderManagers(feature: string): never {
  throw new CliError(`a manager runs a version that does not support ${feature}: upgrade Skein on all managers`);
}

/** Requests a new revision, or its dry run. */
export async function postRevision(
  { api, terminal, signal }: ClientContext,
  stack: string,
  action: "deploy" | "rollback",
  body: { readonly DryRun?: boolean },
): Promise<StackDeployResponse> {
  signal.throwIfAborted();
  try {
    return await api.post<StackDeployResponse>(`${getStackPath(stack)}/${action}`, { body, signal });
  } catch (error) {
    if (signal.aborted && body.DryRun !== true)
      terminal.warn(
        `\nInterrupted. If the managers have received the ${action}, it continues. To check, run: skein stack history ${stack}\n`,
      );
    throw error;
  }
}

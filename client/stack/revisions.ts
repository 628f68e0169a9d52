import type {
  StackDeployResponse,
  StackRevisionDetails,
  StackRevisionSummary,
  StackStatus,
} from "../../model/stack/api.ts";
import { type Api, ignoreNotFound } from "../api/api.ts";
import type { ClientContext } from "../context.ts";

export function getStackPath(stack: string): `/skein/v1/stacks/${string}` {
  return `/skein/v1/stacks/${encodeURIComponent(stack)}`;
}

/** Returns the stack's history, oldest first. */
export function listRevisions(api: Api, stack: string): Promise<readonly StackRevisionSummary[]> {
  return api.get(`${getStackPath(stack)}/revisions`);
}

export function getStackStatus(api: Api, stack: string, revision?: number): Promise<StackStatus> {
  return api.get(`${getStackPath(stack)}/status`, { revision: revision?.toString() });
}

export async function findLastRevision(api: Api, stack: string): Promise<StackRevisionDetails | undefined> {
  const last = (await ignoreNotFound(listRevisions(api, stack)))?.at(-1);
  return last && ignoreNotFound(api.get(`${getStackPath(stack)}/revisions/${last.Number}`));
}

/** A rollback or an import shows the message of its deploy first, because that message says which version runs. */
export function describeMessage({ Message, Origin }: StackRevisionSummary): string {
  return Origin?.Message && Message ? `${Origin.Message} (${Message})` : (Origin?.Message ?? Message ?? "");
}

/** Whether the stack's services have different revisions, or some of them run no revision. */
export function isPartlyRunning(history: readonly StackRevisionSummary[]): boolean {
  const running = history.filter(({ Running = [] }) => Running.length > 0);
  return (
    running.length > 1 || running.some(({ Running = [], Images = {} }) => Running.length < Object.keys(Images).length)
  );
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
    return await api.post(`${getStackPath(stack)}/${action}`, { body, signal });
  } catch (error) {
    if (signal.aborted && body.DryRun !== true)
      terminal.warn(
        `\nInterrupted. If the managers have received the ${action}, it continues. To check, run: skein stack history ${stack}\n`,
      );
    throw error;
  }
}

import { exportRevision, exportRunningStack } from "../../../../../client/stack/export.ts";
import { createBrowserContext } from "../../compose/context.ts";
import { deployment } from "../../compose/deployment.ts";
import { emptyDraft } from "../../compose/draft.ts";

/** Exports a revision, or else the running stack, into the editor of the deploy page. */
export async function loadIntoEditor(stack: string, revision: number | undefined, signal: AbortSignal): Promise<void> {
  const { api } = createBrowserContext(undefined, signal);
  const text = await (revision === undefined ? exportRunningStack(api, stack) : exportRevision(api, stack, revision));
  deployment.edit({ ...emptyDraft, stack, text, shouldPull: false });
}

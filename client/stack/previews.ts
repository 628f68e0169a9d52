import { splitPreviewStack } from "../../model/shared/preview.ts";
import type { PreviewSummary } from "../../model/stack/preview.ts";
import { type Api, ignoreNotFound } from "../api/api.ts";
import type { ClientContext } from "../context.ts";
import { formatApproximateDuration } from "../text/duration.ts";
import { compareNatural } from "../text/strings.ts";
import { waitFor } from "../wait.ts";

export const previewsPath = "/skein/v1/previews";
const removalTimeoutMs = 120_000;

export function getPreviewPath(stack: string): `/skein/v1/previews/${string}` {
  return `${previewsPath}/${encodeURIComponent(stack)}`;
}

export function mayBePreview(stack: string): boolean {
  return splitPreviewStack(stack) !== undefined;
}

export async function findPreview(api: Api, stack: string): Promise<PreviewSummary | undefined> {
  return mayBePreview(stack) ? await ignoreNotFound(api.get(getPreviewPath(stack))) : undefined;
}

export function formatTimeLeft({ ExpiresInMs }: PreviewSummary): string {
  return formatApproximateDuration(ExpiresInMs).toLowerCase();
}

/** Sorts stacks by name, except that previews follow their parent. */
export function sortWithPreviews(stacks: readonly string[], previews: readonly PreviewSummary[]): readonly string[] {
  const parents = new Map(previews.map(({ Name, Parent }) => [Name, Parent]));
  const getGroup = (stack: string): string => parents.get(stack) ?? stack;
  return stacks.toSorted(
    (left, right) => compareNatural(getGroup(left), getGroup(right)) || compareNatural(left, right),
  );
}

/**
 * Waits for the end of a preview's removal, if one is in progress. Returns the preview if the removal needs a node that
 * is unavailable, or takes too long.
 */
export function waitForRemoval(context: ClientContext, stack: string): Promise<PreviewSummary | undefined> {
  return waitFor(context, async (timer) => {
    const preview = await findPreview(context.api, stack);
    if (preview?.State !== "removing") return { done: { result: undefined } };
    const isBlocked = preview.WaitingFor.length > 0 || timer.getElapsedMs() >= removalTimeoutMs;
    return isBlocked ? { done: { result: preview } } : { lines: [`Waiting for the removal of preview ${stack}`] };
  });
}

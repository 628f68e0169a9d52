import type { Instant } from "../../base/clock.ts";
import type { Labels } from "../cluster/meta.ts";
import { stackLabel } from "../labels/affinity.ts";
import type { previewOptionsSchema } from "../parse/preview-options.ts";
import type { Parsed } from "../parse/schema.ts";
import type { NodeId } from "../shared/id.ts";
import type { Stack, StackView } from "./stack.ts";

/*
 * A preview is a stack named PARENT--NAME whose row has the field `preview`. The name alone means nothing, because
 * ordinary stacks may have such names too. The routes under /skein/v1/previews:
 *
 *   GET    /                                          -> PreviewSummary[]
 *   GET    /{stack}                                   -> PreviewSummary
 *   POST   /{stack}           PreviewOptions          Reserves the name, so that images can be pushed before the deploy.
 *   POST   /{stack}/restored                          Ends the state `restoring`.
 *   DELETE /{stack}
 */

export interface Preview {
  /** Distinguishes the preview from earlier previews with the same name. */
  readonly id: string;
  readonly parent: string;
  /** The time from the last deploy to the expiry. Absent while the name is only reserved. */
  readonly lifetimeMs?: number;
  readonly renewedAt: Instant;
  readonly expiresAt: Instant;
  /** Set if the preview gets the parent's backups. Only users with access to the parent can then use the preview. */
  readonly parentData?: "restoring" | "restored";
  /** Set once the removal has started. `nodeIds` had tasks, so they may have volumes that they have not reported. */
  readonly removal?: { readonly at: Instant; readonly nodeIds: readonly NodeId[] };
}

export type PreviewOptions = Parsed<typeof previewOptionsSchema>;

export interface PreviewSummary {
  readonly Name: string;
  readonly Parent: string;
  readonly State: "reserved" | "restoring" | "deployed" | "removing";
  readonly ExpiresAt: string;
  /** By the managers' clock. */
  readonly ExpiresInMs: number;
  readonly HasParentData: boolean;
  readonly URLs: readonly string[];
  /** The hostnames of the unavailable nodes that delay the removal. */
  readonly WaitingFor: readonly string[];
}

/** Returns undefined unless the stack is a preview whose removal has not started. */
export function getPreviewId(stack: Stack | undefined): string | undefined {
  return stack?.preview?.removal === undefined ? stack?.preview?.id : undefined;
}

/** Returns the preview that an object with these labels belongs to. */
export function findPreview(view: Pick<StackView, "stack">, labels: Labels): Preview | undefined {
  const stack = labels[stackLabel];
  return stack === undefined ? undefined : view.stack(stack)?.preview;
}

export function isPreviewService(
  view: Pick<StackView, "stack">,
  { spec }: { readonly spec: { readonly Labels: Labels } },
): boolean {
  return findPreview(view, spec.Labels) !== undefined;
}

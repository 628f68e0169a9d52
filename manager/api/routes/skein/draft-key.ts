import { createHmac } from "node:crypto";
import type { Caller } from "../../../../model/cluster/access.ts";
import { getParentTokens } from "../../../../model/cluster/cluster.ts";
import type { View } from "../../../../model/cluster/view.ts";

/**
 * Returns the key with which a browser encrypts the caller's drafts, in base64. It depends on the name and not on the
 * credential, so that a draft is readable after a new sign-in, and on every manager.
 */
export function deriveDraftKey(view: View | undefined, { name }: Caller): string | undefined {
  const cluster = view?.cluster();
  return cluster && createHmac("sha256", getParentTokens(cluster).manager).update(`drafts of ${name}`).digest("base64");
}

import { type Instant, never } from "../../../../base/clock.ts";
import { getMinimum } from "../../../../base/collections.ts";
import type { CommandResult } from "../../../../model/cluster/command.ts";
import { isPlaceholder } from "../../../../model/service/placeholder.ts";
import type { Service } from "../../../../model/service/service.ts";
import { done } from "../../../control/check.ts";
import type { Context } from "../../../control/context.ts";
import { removeService } from "../../../control/service/service.ts";
import type { Draft } from "../../../store/draft.ts";
import { selectUnusedPlaceholders } from "../../../store/placeholders.ts";
import type { IndexedView } from "../../../store/reads.ts";

/** Outlasts the rest of the `docker stack deploy --prune` that has removed the protected service. */
const lifetimeMs = 5 * 60_000;

export interface PlaceholderExpiry {
  readonly expired: readonly Service[];
  /** The time at which to look again. A placeholder that is still in use is checked again after each lifetime. */
  readonly checkAt: Instant;
}

export function findExpiredPlaceholders(view: IndexedView, now: Instant): PlaceholderExpiry {
  const placeholders = view.find("service", "trait", "routed").filter(isPlaceholder);
  const getExpiry = ({ meta }: Service): Instant => meta.createdAt + lifetimeMs;
  const due = placeholders.filter((each) => getExpiry(each) <= now);
  const times = placeholders.map((each) => (getExpiry(each) > now ? getExpiry(each) : now + lifetimeMs));
  return { expired: selectUnusedPlaceholders(view, due), checkAt: getMinimum([never, ...times]) };
}

export function expirePlaceholders(draft: Draft, context: Context): CommandResult {
  for (const { id } of findExpiredPlaceholders(draft, context.now).expired)
    removeService(draft, { kind: "removeService", id }, context);
  return done;
}

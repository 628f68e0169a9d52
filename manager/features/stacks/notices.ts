import type { Instant } from "../../../base/clock.ts";
import type { View } from "../../../model/cluster/view.ts";
import { stackLabel } from "../../../model/labels/affinity.ts";
import type { StackRevision } from "../../../model/stack/stack.ts";
import type { Notice } from "../feature.ts";

/** A webhook that was unreachable for longer than this does not receive the notice. */
const lifetimeMs = 24 * 3_600_000;

/** Reports failed and cancelled revisions. No client may be watching, and every service may be healthy afterwards. */
export function findFailureNotices(view: View, now: Instant): readonly Notice[] {
  const stacks = new Set([...view.services()].flatMap(({ spec }) => spec.Labels[stackLabel] ?? []));
  return [...stacks].flatMap((stack) =>
    (view.stack(stack)?.revisions ?? [])
      .filter(({ kind, state }) => kind !== "import" && (state === "failed" || state === "cancelled"))
      .map((revision) => toNotice(stack, revision))
      .filter(({ at }) => now - at <= lifetimeMs),
  );
}

function toNotice(stack: string, revision: StackRevision): Notice {
  const { number, kind, state, error, rolledBackBy, finishedAt: at = 0 } = revision;
  const outcome = rolledBackBy === undefined ? "was not rolled back" : `is rolled back by revision ${rolledBackBy}`;
  return {
    id: `stack/${stack}/${number}/${at}`,
    about: { kind: "swarm", id: "", name: stack },
    title: `The ${kind} of stack ${stack} (revision ${number}) ${state === "failed" ? "failed" : "was cancelled"}`,
    details: `${error}\nThe stack ${outcome}. For details, run: skein stack history ${stack}`,
    at,
  };
}

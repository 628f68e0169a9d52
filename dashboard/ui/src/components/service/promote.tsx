import { ArrowUpFromLine } from "lucide-react";
import type { ReactNode } from "react";
import type { LiveService } from "../../../../../model/api/live.ts";
import { sendChange } from "../../data/refresh.ts";
import { Action } from "../action.tsx";

interface PromoteActionProps {
  readonly service: LiveService;
  readonly variant?: "default" | "primary";
}

/** Promotes a canary update. The promotion is forced if the canary tasks are not healthy. */
export function PromoteAction({
  service: { id, name, stack, update },
  variant = "default",
}: PromoteActionProps): ReactNode {
  const isHealthy = update?.hold === "canary_ready" || update?.hold === "canary_observing";
  const effect = `Replaces the remaining tasks of ${name} with the new revision in a rolling update.`;
  // Changing the `key` closes an open dialog if the canary tasks fail, so that the user cannot force a promotion by
  // accident.
  return (
    <Action
      key={String(isHealthy)}
      label={isHealthy ? "Promote" : "Promote anyway"}
      icon={ArrowUpFromLine}
      variant={isHealthy ? variant : "danger"}
      stack={stack}
      description={isHealthy ? effect : `The canary tasks are not healthy. ${effect}`}
      command={`skein service promote ${isHealthy ? "" : "--force "}${name}`}
      run={(signal) => sendChange(`/skein/v1/services/${id}/promote?force=${!isHealthy}`, { signal })}
    />
  );
}

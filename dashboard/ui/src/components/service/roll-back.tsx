import { type ReactNode, useState } from "react";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { Service } from "../../../../../model/api/responses.ts";
import { RollbackDialog } from "../../compose/lazy.ts";
import { callApi } from "../../data/api.ts";
import { usePermission } from "../../data/permission.ts";
import { Action } from "../action.tsx";
import { LazyBoundary } from "../boundary.tsx";
import { useRevisions } from "../stack/use-revisions.ts";

export function RollBack({ service }: { readonly service: LiveService }): ReactNode {
  return service.stack === "" ? <RollBackService service={service} /> : <RollBackInStack service={service} />;
}

/** The rollback of one service fails an unfinished deploy, and the managers then roll the whole stack back. */
function RollBackInStack({ service }: { readonly service: LiveService }): ReactNode {
  const { name, stack } = service;
  const { data: history, error } = useRevisions(stack);
  const mayDeploy = usePermission("deploy", stack);
  const [target, setTarget] = useState<number>();
  if (!mayDeploy || (history === undefined && error === "")) return undefined;
  const { Kind, Atomic, FinishedAt, Changed } = history?.at(-1) ?? {};
  const isPartOfDeploy = Kind === "deploy" && Atomic && FinishedAt === undefined && Changed?.includes(name);
  const previous = isPartOfDeploy ? history?.find(({ IsRollbackTarget }) => IsRollbackTarget) : undefined;
  return (
    <>
      {previous === undefined ? (
        <RollBackService service={service} />
      ) : (
        <button type="button" onClick={() => setTarget(previous.Number)}>
          Roll the stack back
        </button>
      )}
      {target !== undefined && (
        <LazyBoundary>
          <RollbackDialog stack={stack} to={target} onClose={() => setTarget(undefined)} />
        </LazyBoundary>
      )}
    </>
  );
}

function RollBackService({ service: { id, name, stack } }: { readonly service: LiveService }): ReactNode {
  const run = async (signal: AbortSignal): Promise<void> => {
    const { Version, Spec: body } = await callApi<Service>(`/services/${id}`, { signal });
    await callApi(`/services/${id}/update?version=${Version.Index}&rollback=previous`, {
      method: "POST",
      body,
      signal,
    });
  };
  return (
    <Action
      label="Roll back"
      description={`Rolls ${name} back to the spec that it had before this update.`}
      command={`skein service rollback ${name}`}
      stack={stack}
      run={run}
    />
  );
}

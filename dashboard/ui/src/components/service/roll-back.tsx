import type { ReactNode } from "react";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { Service } from "../../../../../model/api/responses.ts";
import { callApi } from "../../data/api.ts";
import { Action } from "../action.tsx";

export function RollBack({ service: { id, name, stack } }: { readonly service: LiveService }): ReactNode {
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

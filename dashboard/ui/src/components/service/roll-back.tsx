import { type ReactNode, useState } from "react";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { Service } from "../../../../../model/api/responses.ts";
import type { ServiceRollbackPreview } from "../../../../../model/stack/api.ts";
import { RollbackDialog } from "../../compose/lazy.ts";
import { callApi } from "../../data/api.ts";
import { toSentence } from "../../data/error-text.ts";
import { setNotice } from "../../data/notice.ts";
import { usePermission } from "../../data/permission.ts";
import { useFetch } from "../../data/use-fetch.ts";
import { Action } from "../action.tsx";
import { LazyBoundary } from "../boundary.tsx";
import { LoadingOrError } from "../common.tsx";
import { Callout } from "../resource/callout.tsx";
import { useRevisions } from "../stack/use-revisions.ts";
import { CheckboxField } from "../ui/form.tsx";
import { formatCommand } from "../volume/shared.tsx";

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

interface ServiceRollbackProps {
  readonly service: LiveService;
  /** By default, the service returns to its previous spec. */
  readonly to?: number;
  readonly hasFailed?: boolean;
}

/** A rollback keeps the service's data and protection, unless the user also selects those settings. */
export function RollBackService({ service: { id, name, stack }, to, hasFailed }: ServiceRollbackProps): ReactNode {
  const [isExact, setExact] = useState(false);
  const path = `/skein/v1/services/${id}/rollback?${to === undefined ? "" : `to=${to}&`}`;
  const run = async (signal: AbortSignal): Promise<void> => {
    const readService = (): Promise<Service> => callApi<Service>(`/services/${id}`, { signal });
    const { Version, Spec } = await readService();
    const isDockerRequest = to === undefined && !isExact;
    const response = await callApi<{ readonly Warnings?: readonly string[] | null } | undefined>(
      isDockerRequest ? `/services/${id}/update?version=${Version.Index}&rollback=previous` : `${path}exact=${isExact}`,
      { method: "POST", signal, ...(isDockerRequest && { body: Spec }) },
    );
    const warnings = response?.Warnings ?? [];
    if (warnings.length === 0) return;
    if (JSON.stringify((await readService()).Spec) === JSON.stringify(Spec))
      throw new Error(
        "Nothing was rolled back, because only the kept settings differ. To restore them, select “Also restore”.",
      );
    setNotice(`Warning: ${describeKept(warnings).join(" ")}`);
  };
  const target = to === undefined ? "the spec that it had before this update" : `revision ${to}`;
  return (
    <Action
      label={to === undefined ? "Roll back" : "Roll back to this revision"}
      description={`Rolls ${name} back to ${target}.${hasFailed === true ? " The last update to this revision failed." : ""}`}
      command={formatCommand(`service rollback${to === undefined ? "" : ` --to ${to}`}`, isExact && "--yes", name)}
      stack={stack}
      onOpen={() => setExact(false)}
      run={run}
    >
      <KeptSettings path={path} isExact={isExact} setExact={setExact} />
    </Action>
  );
}

interface KeptSettingsProps {
  readonly path: string;
  readonly isExact: boolean;
  readonly setExact: (isExact: boolean) => void;
}

function KeptSettings({ path, isExact, setExact }: KeptSettingsProps): ReactNode {
  const { data, error } = useFetch<ServiceRollbackPreview>(path);
  if (data === undefined) return <LoadingOrError error={error} />;
  if (data.Warnings.length === 0) return undefined;
  return (
    <>
      {!isExact && <Callout level="warning">{describeKept(data.Warnings).join(" ")}</Callout>}
      <CheckboxField
        label="Also restore the older volumes, database image, secrets, access restrictions and backups"
        value={isExact}
        set={setExact}
      />
    </>
  );
}

/** Omits the advice for the CLI, because the dialog has a checkbox for it. */
function describeKept(warnings: readonly string[]): readonly string[] {
  return warnings.filter((warning) => !warning.includes("--yes")).map(toSentence);
}

import { Check, Trash2 } from "lucide-react";
import type { ReactNode } from "react";
import { describeSelection, getFailoverPath } from "../../../../../client/standby.ts";
import type { LiveService } from "../../../../../model/api/live.ts";
import type { StandbyCopy } from "../../../../../model/api/standby-responses.ts";
import { getStorageName } from "../../../../../model/shared/standby-storage.ts";
import { toSentence } from "../../data/error-text.ts";
import { useService } from "../../data/lookup.ts";
import { sendChange, useRefreshingFetch } from "../../data/refresh.ts";
import { type FetchState, useFetch } from "../../data/use-fetch.ts";
import { Action, ActionDialog } from "../action.tsx";
import { Badge, LoadingOrError } from "../common.tsx";
import { formatDateTime } from "../format.ts";
import { Callout } from "../resource/callout.tsx";
import { DialogButton } from "../ui/dialog-button.tsx";
import { formatCommand, Timestamp } from "./shared.tsx";

const path = "/skein/v1/standby-copies";

/** One volume of a standby copy or of a kept copy. */
export interface StandbyVolume extends StandbyCopy {
  readonly Name: string;
}

export function useStandbyVolumes(version = ""): FetchState<readonly StandbyVolume[]> {
  const state = useRefreshingFetch(path, { version });
  const data = state.data
    ?.filter(({ Kind }) => Kind !== "snapshot")
    .flatMap((copy) => copy.Volumes.map(({ Name }) => ({ ...copy, Name })));
  return { ...state, data };
}

export function StandbyState({ copy }: { readonly copy: StandbyVolume }): ReactNode {
  return (
    <>
      <Badge tone="off">{copy.Kind} copy</Badge>
      <span className="cell-note">
        from <Timestamp at={copy.CapturedAt} />
      </span>
    </>
  );
}

/** The menu items for a kept copy. A standby copy has its own card, with the action to fail over. */
export function KeptCopyActions({ copy }: { readonly copy: StandbyVolume }): ReactNode {
  const service = useService(copy.ServiceName ?? "");
  return (
    <>
      {service !== undefined && (
        <DialogButton
          label="Use this copy"
          icon={Check}
          className="danger"
          stack={service.stack}
          renderDialog={(onClose) => <UseKeptCopyDialog copy={copy} service={service} onClose={onClose} />}
        />
      )}
      <Action
        requiresAdmin
        isIrreversible
        label="Remove this copy"
        submitLabel="Remove"
        icon={Trash2}
        description={`Removes the kept copy from ${formatDateTime(copy.CapturedAt)}.`}
        command={formatCommand("volume rm", getStorageName(copy.ID), "--node", copy.Hostname)}
        run={(signal) => sendChange(`${path}/${copy.ID}`, { method: "DELETE", signal })}
      >
        <Callout level="blocked">
          The files of {copy.Volumes.map(({ Name }) => Name).join(", ")} in this copy are deleted permanently.
        </Callout>
      </Action>
    </>
  );
}

function UseKeptCopyDialog(props: {
  readonly copy: StandbyVolume;
  readonly service: LiveService;
  readonly onClose: () => void;
}): ReactNode {
  const { copy, service, onClose } = props;
  const { data, error } = useFetch(`/skein/v1/standbys?service=${service.id}&copy=${copy.ID}`);
  const status = data?.[0];
  return (
    <ActionDialog
      isIrreversible
      label="Use this copy"
      description={`Switches ${service.name} to the kept copy on ${copy.Hostname}.`}
      command={formatCommand("service failover", service.name, "--copy", copy.ID)}
      isSubmitDisabled={status === undefined}
      run={async (signal) =>
        status && sendChange(`${getFailoverPath(status)}?slot=${status.Slot}&copy=${copy.ID}&replace=true`, { signal })
      }
      onClose={onClose}
    >
      {status === undefined ? (
        <LoadingOrError error={error} />
      ) : (
        <Callout level="blocked">{toSentence(describeSelection(status))}</Callout>
      )}
    </ActionDialog>
  );
}

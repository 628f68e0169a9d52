import type { View } from "../../../model/cluster/view.ts";
import type { ConfiguredService } from "../../../model/service/service.ts";

/** The update has announced a backup before the new image, and continues even if that backup fails. */
export function describeFailedBackup(view: View, { id, spec, specVersion }: ConfiguredService): string | undefined {
  const hasFailedBackup = [...view.backupRuns()].some(
    ({ service, state, precedes }) =>
      service?.id === id &&
      state === "failed" &&
      precedes?.kind === "update" &&
      precedes.specVersion === specVersion - 1,
  );
  return hasFailedBackup
    ? `the backup before the new image has failed, and the update continued without it: for the cause, run "skein backup runs ${spec.Name}"`
    : undefined;
}

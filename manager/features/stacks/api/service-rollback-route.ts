import { assertPresent } from "../../../../base/assert.ts";
import { getRequestedService } from "../../../../model/release/hold.ts";
import { getRollbackTarget } from "../../../../model/service/revision.ts";
import type { ServiceRollbackPreview } from "../../../../model/stack/api.ts";
import type { ComponentPort, ManagerBackend } from "../../../api/backend.ts";
import { type ApiResponse, type Call, json } from "../../../api/call.ts";
import { getIdParameter, parseRevision } from "../../../api/command-route.ts";
import { findService } from "../../../api/rows.ts";
import { BaseView } from "../../../store/reads.ts";
import { resolveServiceRollback } from "../../../store/service-rollback.ts";

/** Names the settings that a service rollback would keep. The rollback itself reports a missing target. */
export function previewServiceRollback(manager: ManagerBackend, call: Call): ApiResponse {
  const revision = call.query.has("to") ? parseRevision(call) : undefined;
  const { id } = findService(manager.view(), getIdParameter(call));
  const view = manager.getComponent(createUnrestrictedReader).view();
  if (!(view instanceof BaseView)) throw new Error("the leader's state has no indexes");
  const service = getRequestedService(assertPresent(view.service(id), `service ${id}`));
  const target =
    revision === undefined
      ? getRollbackTarget(service)
      : service.revisions?.find(({ number, wasHeld }) => number === revision && wasHeld !== true);
  const Warnings = target ? resolveServiceRollback(view, service, target, { now: manager.now() }).notices : [];
  return json(200, { Warnings, Confirmations: [] } satisfies ServiceRollbackPreview);
}

/** The rollback compares the specs before they are redacted, so its preview must do the same. */
function createUnrestrictedReader({ view }: ComponentPort): Pick<ComponentPort, "view"> {
  return { view };
}

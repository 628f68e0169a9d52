import { getTaskRegistryAuth, isHeld } from "../../../model/release/hold.ts";
import { getAuthForImage } from "../../../model/service/registry-auth.ts";
import type { ConfiguredService, Service } from "../../../model/service/service.ts";
import type { TaskItem } from "../../../model/task/assignment.ts";
import { withStoredImage } from "../../assign/node-items.ts";
import { listSlotReplicas } from "../../operations/replica.ts";
import { getTaskSpec } from "../../plan/reconcile/outdated.ts";
import type { IndexedView } from "../../store/reads.ts";
import { getNextTask } from "../../volume/copies.ts";

/**
 * Builds a partial assignment for the task that will run in this slot on another node. It contains only the fields
 * that determine the task's image.
 */
export function buildImageTask(
  view: IndexedView,
  { stored, service }: { readonly stored: Service; readonly service: ConfiguredService },
  { slot }: { readonly slot: number },
): TaskItem {
  const spec = getTaskSpec(service);
  // The image that the replicas run during a held update may be in another registry than the new image.
  const [replica] = isHeld(service) ? listSlotReplicas(view, service, slot) : [];
  const auth = replica === undefined ? service.registryAuth : getTaskRegistryAuth(stored, replica);
  const registryAuth = auth && getAuthForImage(auth, spec.ContainerSpec.Image);
  return withStoredImage(view, {
    ...getNextTask(service, slot),
    kind: "task",
    spec,
    desiredState: "ready",
    attachments: [],
    gatewayAddress: "",
    ports: [],
    ...(registryAuth !== undefined && { registryAuth }),
  });
}

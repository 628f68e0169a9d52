import type { ConfiguredService } from "../../../model/service/service.ts";
import type { NetworkAttachmentConfig } from "../../../model/service/spec.ts";
import type { Task } from "../../../model/task/task.ts";
import type { Draft } from "../../store/draft.ts";
import { getNetworks } from "../../store/index.ts";
import { withAttachments } from "./allocate.ts";

/**
 * Updates the attachments of a running task to match the networks of its service. Existing addresses are kept. If a new
 * network is full, the service's networks are reset to the task's current networks.
 */
export function connect(draft: Draft, service: ConfiguredService, task: Task): void {
  const Networks = getNetworks(service);
  const keptAttachments = task.attachments.filter(({ networkId }) =>
    Networks.some(({ Target }) => Target === networkId),
  );
  const addedNetworks = Networks.filter(({ Target }) => !keptAttachments.some(({ networkId }) => networkId === Target));
  const { attachments } = withAttachments(
    draft,
    withNetworks(service, addedNetworks),
    { ...task, attachments: [] },
    new Set(),
  );
  if (attachments.length < addedNetworks.length) draft.put("service", withNetworks(service, task.spec.Networks ?? []));
  else
    draft.put("task", { ...task, spec: { ...task.spec, Networks }, attachments: [...keptAttachments, ...attachments] });
}

function withNetworks(service: ConfiguredService, Networks: readonly NetworkAttachmentConfig[]): ConfiguredService {
  return { ...service, spec: { ...service.spec, TaskTemplate: { ...service.spec.TaskTemplate, Networks } } };
}

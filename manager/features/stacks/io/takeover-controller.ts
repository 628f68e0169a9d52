import { never } from "../../../../base/clock.ts";
import { isGlobal } from "../../../../model/cluster/replica.ts";
import { isDataShareable } from "../../../../model/labels/volume-sharing.ts";
import { composeTakeoverQuery } from "../../../../model/parse/node-queries.ts";
import { getAuthForImage } from "../../../../model/service/registry-auth.ts";
import { asId } from "../../../../model/shared/id.ts";
import {
  type ComposeTakeover,
  isProjectRunning,
  type TakeoverOperation,
} from "../../../../model/stack/compose-takeover.ts";
import { findPendingPlan } from "../../../../model/stack/stack.ts";
import type { TaskItem } from "../../../../model/task/assignment.ts";
import { withStoredImage } from "../../../assign/node-items.ts";
import type { Controller, Job, LeaderPort } from "../../../io/controller/controller.ts";
import type { IndexedView } from "../../../store/reads.ts";
import { getSpec } from "../history.ts";
import { decideTakeover } from "../takeover/decide.ts";

const retryMs = 500;
/** A failure can be brief: the node may not have received an image's assignment yet, or may still publish a port. */
const attemptsMax: Readonly<Record<TakeoverOperation["kind"], number>> = { prepare: 3, stop: 1, undo: 20, release: 3 };

/** Sends the operations of each takeover to its node, and submits the results. */
export function createTakeoverController(port: LeaderPort): Controller {
  let isActive = false;
  return {
    name: "Compose takeovers",
    watches: ({ table, row }) =>
      table === "stack" ||
      (table === "service" && (row === undefined || row.removedAt !== undefined)) ||
      (isActive && (table === "task" || table === "node")),
    plan: ({ view, now }) => {
      const jobs: Job[] = [];
      let wakeAt = never;
      isActive = false;
      for (const stack of view.stacks()) {
        const { id, takeover } = stack;
        if (takeover === undefined) continue;
        const { phase, startedAt, nodeId } = takeover;
        isActive ||= phase !== "done";
        const decision = decideTakeover(view, stack, takeover, now);
        const command = { kind: "advanceTakeover", id, phase, startedAt } as const;
        const job = {
          key: [id, startedAt, phase, decision.kind].join("/"),
          failure: "failed to continue the takeover of a Compose project; retrying",
          logFields: { stack: id, phase },
          getRetryMs: () => retryMs,
        };
        if (decision.kind === "wait") wakeAt = Math.min(wakeAt, decision.wakeAt);
        else if (decision.kind !== "send") jobs.push({ ...job, run: (signal) => port.submit(command, signal) });
        else if (composeTakeoverQuery.isSupportedBy(port.queryClientOf(nodeId))) {
          const run = async (signal: AbortSignal): Promise<unknown> =>
            port.submit({ ...command, failures: await send(port, id, takeover, decision.operation, signal) }, signal);
          jobs.push({ ...job, repeatMs: retryMs, run });
        }
      }
      return { jobs, wakeAt };
    },
  };
}

async function send(
  port: LeaderPort,
  stack: string,
  { project, nodeId }: ComposeTakeover,
  kind: TakeoverOperation["kind"],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const listTasks = (): readonly TaskItem[] => (isProjectRunning(project) ? listImageTasks(port.view(), stack) : []);
  const operation = { stack, project, ...(kind === "prepare" ? { kind, tasks: listTasks() } : { kind }) };
  for (let attempts = 1; ; attempts += 1) {
    const failures = await composeTakeoverQuery.send(port.queryClientOf(nodeId), operation, signal);
    if (failures.length === 0 || attempts === attemptsMax[kind]) return failures;
    await port.clock.sleep(retryMs, signal);
  }
}

/** Builds assignments with only the fields that determine each image and mount, because the services do not exist yet. */
function listImageTasks(view: IndexedView, stack: string): readonly TaskItem[] {
  const { services = [], registryAuths = [] } = findPendingPlan(view, stack) ?? {};
  return services.map((entry) => {
    const spec = getSpec(view, entry);
    const { Name, Labels, TaskTemplate } = spec;
    const auth = entry.auth === undefined ? undefined : registryAuths[entry.auth];
    const registryAuth = auth && getAuthForImage(auth, TaskTemplate.ContainerSpec.Image);
    return withStoredImage(view, {
      ...{ kind: "task", id: asId(Name), serviceId: asId(Name), serviceName: Name, serviceLabels: Labels, slot: 1 },
      ...{ spec: TaskTemplate, desiredState: "ready", attachments: [], gatewayAddress: "", ports: [] },
      ...(!isGlobal(spec) && !isDataShareable(spec) && { data: { isExclusive: true } }),
      ...(registryAuth !== undefined && { registryAuth }),
    });
  });
}

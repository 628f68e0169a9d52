import { never } from "../../../../base/clock.ts";
import { isStopped } from "../../../../model/labels/stopped.ts";
import { hasNearlyFullDisk } from "../../../../model/node/full-disk.ts";
import type { Service } from "../../../../model/service/service.ts";
import { findPreview } from "../../../../model/stack/preview.ts";
import { isTerminal } from "../../../../model/task/task.ts";
import type { Controller, Job, LeaderPort } from "../../../io/controller/controller.ts";

/** A timer is cheaper than watching the tasks of all services. It runs only while a disk is nearly full. */
const recheckMs = 2_000;

/** Stops the services of previews that run on a node whose disk is nearly full, so that production keeps the rest. */
export function createDiskController(port: LeaderPort): Controller {
  return {
    name: "preview disks",
    watches: ({ table, id }) => table === "node" && hasNearlyFullDisk(port.view().get("node", id)),
    plan: ({ view, now }) => {
      const nodes = [...view.nodes()].filter((node) => node.status.state === "ready" && hasNearlyFullDisk(node));
      const services = nodes
        .flatMap(({ id }) => [...view.tasksOfNode(id)])
        .filter((task) => !isTerminal(task) && findPreview(view, task.serviceLabels) !== undefined)
        .flatMap(({ serviceId }) => view.service(serviceId) ?? [])
        .filter(({ spec, removedAt }) => removedAt === undefined && !isStopped(spec));
      const jobs = [...new Set(services)].map((service) => createStopJob(port, service));
      return { jobs, wakeAt: nodes.length === 0 ? never : now + recheckMs };
    },
  };
}

function createStopJob(port: LeaderPort, { id, spec }: Service): Job {
  return {
    key: `stop/${id}`,
    failure: "failed to stop a service of a preview; retrying",
    logFields: { service: spec.Name },
    run: async (signal) => {
      await port.submit({ kind: "stopService", id, stopped: true, by: "nearly full disk", isAutomatic: true }, signal);
      port.log("stopped a service of a preview, because its node's disk is nearly full", { service: spec.Name });
    },
  };
}

import type { View } from "../../../../model/cluster/view.ts";
import type { ImageCopy, ImageStoreQuery } from "../../../../model/image/node-protocol.ts";
import type { NodeClient } from "../../../../model/node/query.ts";
import { imageStoreQuery } from "../../../../model/parse/node-queries.ts";
import type { NodeId } from "../../../../model/shared/id.ts";
import type { Controller, Job, LeaderPort, Plan, PlanContext } from "../../../io/controller/controller.ts";
import { findGarbage } from "../garbage.ts";
import { planPlacements } from "../placement.ts";

/**
 * The duration of a long poll. The node checks its files at the start of every poll, so a lost file is also detected
 * within this time.
 */
const longPollMs = 30_000;
/** Limits how often one node's reports can cause a Raft entry. */
const pollDelayMs = 10;
const getRetryMs = (): number => 2_000;
const collectIntervalMs = 60_000;

/**
 * Keeps enough copies of every stored image, and deletes unused images. A new leader needs only the cluster state and
 * fresh node reports to continue.
 */
export function createImageController(port: LeaderPort): Controller {
  return {
    name: "images",
    watches: ({ table }) =>
      table === "image" || table === "layerUpload" || (table === "node" && !isStoreEmpty(port.view())),
    plan: (context) => (isStoreEmpty(context.view) ? { jobs: [] } : planImages(port, context)),
  };
}

function isStoreEmpty(view: View): boolean {
  for (const _ of view.images()) return false;
  for (const _ of view.layerUploads()) return false;
  return true;
}

function planImages(port: LeaderPort, { view, running }: PlanContext): Plan {
  const failure = "failed to update the image store; retrying";
  const jobs: Job[] = [{ key: "collect", repeatMs: 0, failure, run: (signal) => collectGarbage(port, signal) }];
  const reports = new Map<NodeId, ReadonlyMap<string, ImageCopy>>();
  for (const nodeId of new Set([...view.images()].flatMap(({ targets }) => targets))) {
    const client = port.queryClientOf(nodeId);
    if (client === undefined || !imageStoreQuery.isSupportedBy(client)) continue;
    const poll = running.get(client);
    if (poll instanceof ReportPoll && poll.copies !== undefined) reports.set(nodeId, poll.copies);
    jobs.push(poll ?? new ReportPoll(nodeId, client));
  }
  // The command recomputes the placement from the latest state, so it cannot overwrite a concurrent push or removal.
  const command = { kind: "placeImages", leaderId: port.self, reports } as const;
  if (planPlacements(view, command).next().done !== true)
    jobs.push({ key: "place", failure, getRetryMs, run: (signal) => port.submit(command, signal) });
  return { jobs };
}

async function collectGarbage({ view, clock, submit }: LeaderPort, signal: AbortSignal): Promise<void> {
  await clock.sleep(collectIntervalMs, signal);
  const { images, uploadIds } = findGarbage(view(), clock.now());
  if (images.length + uploadIds.length > 0) await submit({ kind: "collectImages" }, signal);
}

/** Long-polls one session of a node for image reports. The report is discarded together with the job. */
class ReportPoll implements Job {
  readonly key: NodeClient;
  readonly repeatMs = pollDelayMs;
  readonly failure = "failed to query a node's images";
  readonly logFields: { readonly nodeId: NodeId };
  readonly getRetryMs = getRetryMs;
  copies: ReadonlyMap<string, ImageCopy> | undefined;
  #request: ImageStoreQuery = { waitMs: longPollMs };

  constructor(nodeId: NodeId, client: NodeClient) {
    this.key = client;
    this.logFields = { nodeId };
  }

  async run(signal: AbortSignal): Promise<void> {
    const { version, images } = await imageStoreQuery.send(this.key, this.#request, signal);
    this.copies = new Map(images.map((copy) => [copy.digest, copy]));
    this.#request = { knownVersion: version, waitMs: longPollMs };
  }
}

import { omit } from "../../base/collections.ts";
import { CliError } from "../../client/error.ts";
import type { Node } from "../../model/api/responses.ts";
import type { TargetRequest } from "../../model/backup/api.ts";
import { everyLoss } from "../../model/shared/loss-names.ts";
import { voterLabel } from "../../model/shared/voter-label.ts";
import { addLabels, getNodeName, listNodes, sshLabel, updateNode } from "./cluster.ts";
import type { NodeApi } from "./node-api.ts";
import { completeSuccessors, readRebuildStatus, rebuildPath, restoreData } from "./rebuild-data.ts";
import { waitForServices } from "./rebuild-services.ts";
import { type Session, waitUntil } from "./session.ts";

/* The steps of `machine init --restore`. Each step can be repeated, so an interrupted command can simply run again. */

export interface RebuildRequest {
  readonly target: Required<Pick<TargetRequest, "URL" | "Key" | "Credentials">>;
  /** The ID of a backup of the cluster state. The default is the newest backup. */
  readonly backupId: string | undefined;
  /** Confirms that this is no drill. */
  readonly resumes: boolean;
}

const publicAddressLabel = "skein.public-address";
const nodeTimeoutMs = 300_000;

/** Makes the node the only manager of the restored cluster, with all services stopped. */
export async function restoreState(
  session: Session,
  node: NodeApi,
  { target, backupId = "" }: RebuildRequest,
  addresses: { readonly ListenAddr: string; readonly AdvertiseAddr: string },
): Promise<void> {
  const query = { listenAddr: addresses.ListenAddr, advertiseAddr: addresses.AdvertiseAddr, backup: backupId };
  const result = await node.post(`${rebuildPath}?${new URLSearchParams(query)}`, target);
  const { BackupCreatedAt, Services, Autolock } = result;
  session.log(`Restored the cluster state from ${BackupCreatedAt} (services: ${Services})`);
  if (Autolock) session.log("Autolock is on. Run `skein swarm unlock-key`, and store the key.");
}

/**
 * Restores the data of all replicas on the nodes that have joined. Throws if any data is still missing. Returns the
 * error for resumed services that do not run.
 */
export async function finishRebuild(
  session: Session,
  cluster: NodeApi,
  request: RebuildRequest,
): Promise<string | undefined> {
  const { PreviousNodes } = await readRebuildStatus(cluster);
  const listPrevious = async () => (await listNodes(cluster)).filter(({ ID }) => PreviousNodes.includes(ID));
  await updateTarget(cluster, request.target);
  await waitUntil(session, "the previous nodes to be marked as down", nodeTimeoutMs, async () => {
    const names = (await listPrevious()).filter(({ Status }) => Status.State === "unknown").map(getNodeName);
    return names.length === 0 ? undefined : `${names.join(", ")} may still connect`;
  });
  const lostNodes = (await listPrevious()).filter(({ Status }) => Status.State === "down");
  const newNodes = (await listNodes(cluster)).filter(({ ID }) => !PreviousNodes.includes(ID));
  const successors = new Map<string, string>();
  for (const lost of lostNodes) {
    const node = newNodes.find((each) => getNodeName(each) === getNodeName(lost));
    if (node === undefined) continue;
    successors.set(lost.ID, node.ID);
    await inheritLabels(cluster, node, lost);
  }
  // A dump needs its service's image, so this warning must come before the data is restored.
  const { MissingImages } = await readRebuildStatus(cluster);
  if (MissingImages.length > 0)
    session.log(
      `Warning: ${MissingImages.join(", ")} cannot start yet, because backups do not contain pushed or built images. Push the images again, or deploy their stacks again, which also starts those stacks.`,
    );
  const listIds = (nodes: readonly Node[]): readonly string[] => nodes.map(({ ID }) => ID);
  await restoreData(session, cluster, completeSuccessors(successors, listIds(lostNodes), listIds(newNodes)));
  // The leader's gate would warn that these nodes take their standby copies with them.
  for (const { ID } of lostNodes) await cluster.delete(`/nodes/${ID}?force=true&accept=${everyLoss}`);
  if (request.resumes) return await resume(session, cluster);
  session.log("All backed-up data is restored, and all services are stopped.");
  session.log("After a real loss, run `skein swarm resume`, which starts the services and resumes the backups.");
  session.log(
    "In a drill, never run that command. Start only what is safe to run, with `skein service start SERVICE`.",
  );
  return undefined;
}

/** The backup has the address and the credentials from its own time. */
async function updateTarget(cluster: NodeApi, { URL, Credentials }: RebuildRequest["target"]): Promise<void> {
  const targets = await cluster.get("/skein/v1/backups/targets");
  const target = targets.find((each) => each.URL === URL.replace(/\/$/, "")) ?? targets.find(({ Default }) => Default);
  if (target !== undefined) await cluster.post(`/skein/v1/backups/targets/${target.Name}/update`, { URL, Credentials });
}

/** Constraints can then match the new node. The public address is valid only for a host on the same address. */
async function inheritLabels(cluster: NodeApi, node: Node, lost: Node): Promise<void> {
  const labels = omit(lost.Spec.Labels ?? {}, [sshLabel, voterLabel]);
  await addLabels(cluster, node.ID, { ...labels, ...node.Spec.Labels });
  if (node.Status.Addr === lost.Status.Addr) return;
  await updateNode(cluster, node.ID, (spec) =>
    spec.Labels[publicAddressLabel] === labels[publicAddressLabel]
      ? { ...spec, Labels: omit(spec.Labels, [publicAddressLabel]) }
      : spec,
  );
}

async function resume(session: Session, cluster: NodeApi): Promise<string | undefined> {
  const { Originals } = await cluster.get("/skein/v1/managers");
  const { MissingImages } = await readRebuildStatus(cluster);
  const running = Originals.filter(({ HasLeader }) => HasLeader).map(({ Address }) => Address);
  if (running.length > 0)
    throw new CliError(
      `The data is restored, but no service was started, because the original cluster is still running at ${running.join(", ")}. In a drill, omit --resume. Otherwise, stop the original managers.`,
    );
  await cluster.post("/skein/v1/resume");
  session.log("All backed-up data is restored. The services are starting, and backups have resumed.");
  // Other services may wait for the services without an image, so the command ends at once.
  if (MissingImages.length > 0)
    return `The cluster is rebuilt, but these services are down, because backups do not contain their images: ${MissingImages.join(", ")}\nRun \`skein stack deploy\` for their stacks, or \`skein image push\` for their images. Then check with \`skein service ls\` that all services run.`;
  return await waitForServices(session, cluster);
}

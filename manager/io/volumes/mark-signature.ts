import { createHmac, timingSafeEqual } from "node:crypto";
import { assertPresent } from "../../../base/assert.ts";
import { omit } from "../../../base/collections.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { ReportedVolume, Volume, VolumeInventory } from "../../../model/cluster/volume.ts";
import type { VolumeMark } from "../../../model/volume/mark.ts";
import { getMarkKey } from "../../api/mark-key.ts";

/*
 * A mark can stop the tasks on another node's copy, so the managers sign each mark that they store on a node.
 * A drill has the key of the real cluster, and its host may join that cluster later. Until `swarm resume`, a restored
 * cluster therefore uses a key of its own.
 */

type MarkedCopy = Pick<Volume, "name" | "storeId">;

export function signMark(view: View, copy: MarkedCopy, mark: VolumeMark): VolumeMark {
  const { key, drillKey } = getKeys(view);
  return { ...mark, signature: computeSignature(drillKey ?? key, copy, mark) };
}

/** Removes the signatures from a node's report, and sets `isUnverified` on every mark without a valid signature. */
export function verifyMarks(view: View, inventory: VolumeInventory): VolumeInventory {
  const verify = (volume: ReportedVolume): ReportedVolume => {
    const { name, mark } = volume;
    if (mark === undefined) return volume;
    const { key, drillKey } = getKeys(view);
    const actual = Buffer.from(mark.signature ?? "");
    const isSignedWith = (candidate: string): boolean => {
      const expected = Buffer.from(computeSignature(candidate, { name, storeId: inventory.storeId }, mark));
      return actual.length === expected.length && timingSafeEqual(actual, expected);
    };
    const isProvisional = drillKey !== undefined && isSignedWith(drillKey);
    const verdict = isProvisional ? { isProvisional } : !isSignedWith(key) && { isUnverified: true };
    return { ...volume, mark: { ...omit(mark, ["signature"]), ...verdict } };
  };
  const { volumes, staging } = inventory;
  return { ...inventory, volumes: volumes.map(verify), ...(staging && { staging: staging.map(verify) }) };
}

function getKeys(view: View): { readonly key: string; readonly drillKey: string | undefined } {
  const cluster = assertPresent(view.cluster(), "the cluster object");
  const [key, since] = [getMarkKey(cluster), cluster.restoredAt ?? cluster.schedulesSuspendedAt];
  return { key, drillKey: since === undefined ? undefined : `${key}/drill/${since}` };
}

function computeSignature(key: string, { name, storeId }: MarkedCopy, mark: VolumeMark): string {
  const { at, isSuperseded = false, replacedBy = "", replaces = [] } = mark;
  return createHmac("sha256", key)
    .update(JSON.stringify(["volume mark", name, storeId, at, isSuperseded, replacedBy, replaces]))
    .digest("base64url");
}

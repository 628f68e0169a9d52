import { createHmac, timingSafeEqual } from "node:crypto";
import { assertPresent } from "../../../base/assert.ts";
import { omit } from "../../../base/collections.ts";
import type { View } from "../../../model/cluster/view.ts";
import type { ReportedVolume, Volume, VolumeInventory } from "../../../model/cluster/volume.ts";
import type { VolumeMark } from "../../../model/volume/mark.ts";
import { getMarkKey } from "../../api/mark-key.ts";

/* A mark can stop the tasks on another node's copy, so the managers sign each mark that they store on a node. */

type MarkedCopy = Pick<Volume, "name" | "storeId">;

export function signMark(view: View, copy: MarkedCopy, mark: VolumeMark): VolumeMark {
  return { ...mark, signature: computeSignature(view, copy, mark) };
}

/** Removes the signatures from a node's report, and sets `isUnverified` on every mark without a valid signature. */
export function verifyMarks(view: View, inventory: VolumeInventory): VolumeInventory {
  const verify = (volume: ReportedVolume): ReportedVolume => {
    const { name, mark } = volume;
    if (mark === undefined) return volume;
    const expected = Buffer.from(computeSignature(view, { name, storeId: inventory.storeId }, mark));
    const actual = Buffer.from(mark.signature ?? "");
    const isValid = actual.length === expected.length && timingSafeEqual(actual, expected);
    return { ...volume, mark: { ...omit(mark, ["signature"]), ...(!isValid && { isUnverified: true }) } };
  };
  const { volumes, staging } = inventory;
  return { ...inventory, volumes: volumes.map(verify), ...(staging && { staging: staging.map(verify) }) };
}

function computeSignature(view: View, { name, storeId }: MarkedCopy, mark: VolumeMark): string {
  const key = getMarkKey(assertPresent(view.cluster(), "the cluster object"));
  const { at, isSuperseded = false, replacedBy = "", replaces = [] } = mark;
  return createHmac("sha256", key)
    .update(JSON.stringify(["volume mark", name, storeId, at, isSuperseded, replacedBy, replaces]))
    .digest("base64url");
}

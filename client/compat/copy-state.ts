import type { VolumeCopy } from "../../model/api/volume-responses.ts";

/** Returns the state of a volume copy. Older managers send flags instead, which do not show an unconfirmed copy. */
export function getCopyKind(copy: VolumeCopy): NonNullable<VolumeCopy["State"]> {
  if (copy.State !== undefined) return copy.State;
  if (copy.Deleted) return "deleted";
  if (copy.Reserved) return "reserved";
  if (copy.Superseded) return copy.Stale ? "old" : "outdated";
  return copy.Stale ? "abandoned" : copy.Chosen ? "chosen" : "current";
}

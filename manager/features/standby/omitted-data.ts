import type { View } from "../../../model/cluster/view.ts";
import { volumeId } from "../../../model/cluster/volume.ts";
import { getDivergenceTime } from "../../../model/volume/copy-state.ts";
import { formatUseCommand } from "../../volume/hints.ts";
import type { Source } from "./replica.ts";

/** Names the writes to a restored source that a failover leaves out. */
export function describeOmittedData(view: View, { from, volumes }: Source): string | undefined {
  const [first, ...more] = volumes.flatMap((name) => view.volume(volumeId(from, name)) ?? []);
  const writtenAt = first && getDivergenceTime([first, ...more]);
  if (first === undefined || writtenAt === undefined) return undefined;
  const keep = formatUseCommand([first, ...more], first.hostname);
  return `the restored data on ${first.hostname} was modified until ${new Date(writtenAt).toISOString()}, and the failover loses those writes: to continue with that data instead, run "${keep}"`;
}

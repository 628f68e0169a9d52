import { SkeinError } from "../shared/error.ts";
import { maxSeries } from "../usage/history.ts";
import { buildUsage } from "../usage/track.ts";
import type { Counters, CurrentUsage, HistoricalUsage, PackedSeries, PackedTrack, Usage } from "../usage/usage.ts";
import { boundedString, count, decimal, type Field, list, objectSchema, readDocument, text } from "./schema.ts";

/* Parses node reports of CPU, memory, disk and network usage. Each function throws BAD_REQUEST on invalid input. */

export function parseCurrentUsage(json: unknown): CurrentUsage {
  return readDocument(currentUsageSchema, json);
}

export function parsePastUsage(json: unknown): HistoricalUsage {
  return readDocument(historicalUsageSchema, json);
}

const amount: Field<number> = {
  ...decimal,
  read(value, path) {
    const number = decimal.read(value, path) ?? 0;
    if (number >= 0 && number < 2 ** 64) return number;
    throw new SkeinError("BAD_REQUEST", { reason: `invalid JSON: ${path} must be a number from 0 to 2^64` });
  },
};

const timestampField: Field<number> = {
  ...amount,
  // Cap the value at the maximum safe integer. Time steps are numbered, and adding 1 to a larger number may have no
  // effect.
  read: (value, path) => Math.min(amount.read(value, path) ?? 0, Number.MAX_SAFE_INTEGER),
};

const id = boundedString(64);
const zeroUsage = buildUsage(() => 0);
const counterFields = { cpu: amount, read: amount, written: amount, received: amount, sent: amount };
const measurementFields = {
  usage: objectSchema<Usage>({ ...counterFields, memory: amount, disk: amount }, { defaults: zeroUsage }),
  counters: objectSchema<Counters>(counterFields, { defaults: zeroUsage }),
};

const emptyHostUsage = { usage: zeroUsage, counters: zeroUsage, diskSize: 0 };
export const hostUsageSchema = objectSchema(
  {
    ...measurementFields,
    diskSize: amount,
    /** The disk space that the image store uses on this node. Absent if the node stores no images. */
    imageStoreBytes: amount,
  },
  { defaults: emptyHostUsage },
);
export const taskUsageSchema = objectSchema(
  {
    id,
    ...measurementFields,
    /** The number of processes killed by the OOM killer. */
    oomKills: count,
  },
  { defaults: { id: "", usage: zeroUsage, counters: zeroUsage, oomKills: 0 } },
);
export const currentUsageSchema = objectSchema(
  { machine: hostUsageSchema, tasks: list(taskUsageSchema, maxSeries) },
  { defaults: { machine: emptyHostUsage, tasks: [] } },
);

const emptyTrack = { first: 0, samples: "" };
const track = objectSchema<PackedTrack>({ first: count, samples: text }, { defaults: emptyTrack });
const series = objectSchema<PackedSeries>(
  { task: id, service: id, hour: track, day: track },
  { defaults: { task: "", service: "", hour: emptyTrack, day: emptyTrack } },
);
export const historicalUsageSchema = objectSchema(
  {
    /** The current time on the node's clock. The time steps in `series` use the same clock. */
    now: timestampField,
    /** The host's usage in the last minute. */
    machine: hostUsageSchema,
    series: list(series, maxSeries),
  },
  { defaults: { now: 0, machine: emptyHostUsage, series: [] } },
);

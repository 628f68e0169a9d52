import { SkeinError } from "../../base/error.ts";
import type {
  Counters,
  CurrentUsage,
  MachineUsage,
  PackedSeries,
  PackedTrack,
  PastUsage,
  TaskUsage,
  Usage,
} from "../usage.ts";
import { seriesMax } from "../usage-history.ts";
import { usageBy } from "../usage-track.ts";
import { count, decimal, type Field, list, readDocument, shape, text, textUpTo } from "./schema.ts";

/* Parses node reports of CPU, memory, disk and network usage. Each function throws BAD_REQUEST. */

export function parseCurrentUsage(json: unknown): CurrentUsage {
  return readDocument(current, json);
}

export function parsePastUsage(json: unknown): PastUsage {
  return readDocument(past, json);
}

const amount: Field<number> = {
  ...decimal,
  read(value, path) {
    const number = decimal.read(value, path) ?? 0;
    if (number >= 0 && number < 2 ** 64) return number;
    throw new SkeinError("BAD_REQUEST", { reason: `invalid JSON: ${path} must be a number from 0 to 2^64` });
  },
};

const instant: Field<number> = {
  ...amount,
  // Above this value, adding 1 to a step number may have no effect.
  read: (value, path) => Math.min(amount.read(value, path) ?? 0, Number.MAX_SAFE_INTEGER),
};

const id = textUpTo(64);
const none = usageBy(() => 0);
const counted = { cpu: amount, read: amount, written: amount, received: amount, sent: amount };
const measured = {
  usage: shape<Usage>({ ...counted, memory: amount, disk: amount }, { defaults: none }),
  counters: shape<Counters>(counted, { defaults: none }),
};

const noMachine = { usage: none, counters: none, diskSize: 0 };
const machine = shape<MachineUsage>({ ...measured, diskSize: amount }, { defaults: noMachine });
const task = shape<TaskUsage>(
  { id, ...measured, oomKills: count },
  { defaults: { id: "", usage: none, counters: none, oomKills: 0 } },
);
const current = shape<CurrentUsage>(
  { machine, tasks: list(task, seriesMax) },
  { defaults: { machine: noMachine, tasks: [] } },
);

const noTrack = { first: 0, samples: "" };
const track = shape<PackedTrack>({ first: count, samples: text }, { defaults: noTrack });
const series = shape<PackedSeries>(
  { task: id, service: id, hour: track, day: track },
  { defaults: { task: "", service: "", hour: noTrack, day: noTrack } },
);
const past = shape<PastUsage>(
  { now: instant, machine, series: list(series, seriesMax) },
  { defaults: { now: 0, machine: noMachine, series: [] } },
);

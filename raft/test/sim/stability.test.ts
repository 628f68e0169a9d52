import { expect, test } from "vitest";
import { createQuietProfile, type FaultProfile } from "./fault-profile.ts";
import { findFollower, findLeader, isolate, stallRepeatedly } from "./script.ts";
import { type ScriptContext, type SimOptions, simulate } from "./simulation.ts";

/**
 * With the default timings (100 ms ticks, 10-tick election timeout), a cluster elects one leader at startup. It should
 * elect another leader only if the first leader really fails.
 */

const seconds = 1_000;
const minutes = 60 * seconds;

interface Case {
  readonly label: string;
  readonly members: number;
  readonly seeds: number;
  readonly profile: Partial<FaultProfile>;
  readonly script?: (context: ScriptContext) => void;
  /** The expected number of elections, including the initial election. */
  readonly elections: number;
}

const cases: readonly Case[] = [
  {
    label: "a fifth of all messages is lost for ten minutes",
    members: 5,
    seeds: 3,
    profile: { faultPhaseMs: 10 * minutes, loss: 0.2, thinkMs: seconds },
    elections: 1,
  },
  {
    label: "syncs on the leader's disk take 50 to 500 ms for five minutes",
    members: 3,
    seeds: 5,
    profile: { faultPhaseMs: 5 * minutes },
    script: (context) =>
      context.after(5 * seconds, () => findLeader(context).disk.setSyncLatency({ low: 50, high: 500 })),
    elections: 1,
  },
  {
    label: "syncs on all disks take 50 to 500 ms, and a tenth of all messages is lost",
    members: 5,
    seeds: 3,
    profile: { faultPhaseMs: 5 * minutes, loss: 0.1 },
    script: ({ members, after }) =>
      after(5 * seconds, () => {
        for (const { disk } of members) disk.setSyncLatency({ low: 50, high: 500 });
      }),
    elections: 1,
  },
  {
    label: "a member returns after an hour of partition",
    members: 3,
    seeds: 2,
    profile: { faultPhaseMs: 62 * minutes, thinkMs: 2 * seconds },
    script: (context) => {
      context.after(minutes, () => isolate(context, findFollower(context)));
      context.after(61 * minutes, () => context.network.heal());
    },
    elections: 1,
  },
  {
    label: "a member can send but not receive for ten minutes",
    members: 3,
    seeds: 3,
    profile: { faultPhaseMs: 12 * minutes, thinkMs: seconds },
    script: (context) => {
      context.after(minutes, () => {
        const deaf = findFollower(context).id;
        for (const { id } of context.members) context.network.cut(id, deaf);
      });
      context.after(11 * minutes, () => context.network.heal());
    },
    elections: 1,
  },
  {
    label: "a member returns from a pause of a minute",
    members: 3,
    seeds: 5,
    profile: { faultPhaseMs: 2 * minutes },
    script: (context) => context.after(5 * seconds, () => findFollower(context).pause(minutes)),
    elections: 1,
  },
  {
    label: "every process repeatedly stalls for up to 300 ms",
    members: 5,
    seeds: 3,
    profile: { faultPhaseMs: 5 * minutes },
    script: stallRepeatedly,
    elections: 1,
  },
  {
    label: "every process is CPU-starved for ten minutes, with mean waits of up to a second",
    members: 5,
    seeds: 5,
    profile: { faultPhaseMs: 10 * minutes, starvedMs: 400, thinkMs: seconds },
    elections: 1,
  },
  {
    label: "a leader that pauses for a minute is replaced once and is not re-elected",
    members: 3,
    seeds: 5,
    profile: { faultPhaseMs: 3 * minutes },
    script: (context) => context.after(5 * seconds, () => findLeader(context).pause(minutes)),
    elections: 2,
  },
  {
    label: "a leader that is partitioned for an hour is replaced once and is not re-elected",
    members: 3,
    seeds: 1,
    profile: { faultPhaseMs: 62 * minutes, thinkMs: 2 * seconds },
    script: (context) => {
      context.after(minutes, () => isolate(context, findLeader(context)));
      context.after(61 * minutes, () => context.network.heal());
    },
    elections: 2,
  },
];

test.each(cases)(
  "runs the expected number of elections ($label: $elections)",
  ({ members, seeds, profile, script, elections }) => {
    const merged = { ...createQuietProfile(members), ...profile };
    const options: SimOptions = { profile: merged, ...(script === undefined ? {} : { script }) };
    const counted = Array.from({ length: seeds }, (_, at) => simulate(at + 1, options).counts.elections);
    expect(counted).toEqual(counted.map(() => elections));
  },
);

import type { Handler } from "../cluster.ts";
import { ScenarioError } from "../scenario-error.ts";

/** Commands that advance time. */
export const timeCommands: Readonly<Record<string, Handler>> = {
  "tick-election": (cluster, args) => {
    const member = cluster.member(args.number(0));
    member.tick(member.options.core.electionTicks);
  },
  "tick-heartbeat": (cluster, args) => {
    const member = cluster.member(args.number(0));
    member.tick(member.options.core.heartbeatTicks);
  },
  "set-randomized-election-timeout": (cluster, args) => {
    const ticks = args.requiredNumber("timeout");
    if (ticks === 0) throw new ScenarioError("timeout= must be at least 1");
    cluster.member(args.number(0)).setElectionTimeout(ticks);
  },
};

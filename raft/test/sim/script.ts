import { checkInvariant } from "./invariant.ts";
import type { Member } from "./member.ts";
import type { ScriptContext } from "./simulation.ts";

/** Returns the current leader. */
export function findLeader(context: ScriptContext): Member {
  return find(context, (member) => member.process?.core.soft.role === "leader");
}

/** Returns the first follower. */
export function findFollower(context: ScriptContext): Member {
  return find(context, (member) => member.process?.core.soft.role === "follower");
}

/** Partitions a member from all other members, in both directions. */
export function isolate({ members, network }: ScriptContext, { id }: Member): void {
  for (const other of members) {
    network.cut(id, other.id);
    network.cut(other.id, id);
  }
}

/** Keeps pausing one process after another for short periods, as on a busy host. */
export function stallRepeatedly(context: ScriptContext, at = 0): void {
  const { members, after } = context;
  after(40, () => {
    // Use a deterministic sequence with a long period instead of random numbers.
    members[(at * 7) % members.length]?.pause(1 + ((at * 61) % 300));
    stallRepeatedly(context, at + 1);
  });
}

function find({ members }: ScriptContext, predicate: (member: Member) => boolean): Member {
  const found = members.find(predicate);
  checkInvariant(found !== undefined, 0, () => "no member matches the script's condition");
  return found;
}

import { must } from "./broken.ts";
import type { Member } from "./member.ts";
import type { Scene } from "./simulation.ts";

/** Returns the current leader. */
export function leaderOf(scene: Scene): Member {
  return find(scene, (member) => member.process?.core.soft.role === "leader");
}

/** Returns the first follower. */
export function followerOf(scene: Scene): Member {
  return find(scene, (member) => member.process?.core.soft.role === "follower");
}

/** Partitions a member from all other members, in both directions. */
export function isolate({ members, network }: Scene, { id }: Member): void {
  for (const other of members) {
    network.cut(id, other.id);
    network.cut(other.id, id);
  }
}

/** Keeps pausing one process after another for short periods, as on a busy host. */
export function holdUp(scene: Scene, at = 0): void {
  const { members, after } = scene;
  after(40, () => {
    // Use a deterministic sequence with a long period instead of random numbers.
    members[(at * 7) % members.length]?.pause(1 + ((at * 61) % 300));
    holdUp(scene, at + 1);
  });
}

function find({ members }: Scene, wanted: (member: Member) => boolean): Member {
  const found = members.find(wanted);
  must(found !== undefined, 0, () => "no member matches the script's condition");
  return found;
}

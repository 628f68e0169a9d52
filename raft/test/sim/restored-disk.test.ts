import { expect, test } from "vitest";
import type { MemberChange } from "../../core/types.ts";
import { Random } from "../random.ts";
import { soakSize } from "../soak.ts";
import type { Disk } from "./disk.ts";
import { createQuietProfile, type FaultProfile } from "./fault-profile.ts";
import type { Member } from "./member.ts";
import { findFollower, findLeader, isolate } from "./script.ts";
import { type ScriptContext, simulate } from "./simulation.ts";

/**
 * Restores disks from earlier moments. `simulate` throws if an acknowledged write is lost, a read is stale, two members
 * apply different entries, or the cluster does not converge.
 */

const seconds = 1_000;
const seeds = Array.from({ length: soakSize({ sample: 12, full: 300 }) }, (_, at) => at + 1);

/** The last member is a spare, which takes the place of an outdated member. */
function createProfile(voters: number, learners: number): FaultProfile {
  const profile = createQuietProfile(voters + learners + 1);
  const ids = profile.initialVoters;
  const roles = { initialVoters: ids.slice(0, voters), initialLearners: ids.slice(voters, -1) };
  return { ...profile, ...roles, faultPhaseMs: 20 * seconds, loss: 0.05, duplicate: 0.05, slow: 0.05, slowMs: 400 };
}

function restore(member: Member, copy: Disk): void {
  member.crash(true);
  member.disk.restore(copy);
}

/** Does what the application must do after LOG_OUTDATED. Returns a function that reports whether it was needed. */
function replaceOutdatedMember({ members, after }: ScriptContext): () => boolean {
  let outdated: Member | undefined;
  const check = (): void => {
    after(200, check);
    outdated ??= members.find(({ process }) => process?.core.hasLostEntries);
    const leader = members.find(({ process }) => process?.core.soft.role === "leader")?.process;
    if (outdated === undefined || leader?.core.progress.has(outdated.id) !== true) return;
    const kind = leader.core.config.learners.includes(outdated.id) ? "add-learner" : "add-voter";
    const changes: MemberChange[] = [
      { kind: "remove", id: outdated.id, address: "" },
      { kind, id: members.length, address: "" },
    ];
    leader.write({
      proposal: { kind: "change", change: { transition: "auto", changes } },
      value: "",
      respond: () => {},
    });
  };
  check();
  return () => outdated !== undefined;
}

test.each([
  { label: "any of three voters", voters: 3, learners: 0 },
  { label: "any of five voters", voters: 5, learners: 0 },
  { label: "the learner of a sole voter", voters: 1, learners: 1 },
])(
  "keeps every guarantee when $label is restored while the others run",
  ({ voters, learners }) => {
    const replacements = seeds.filter((seed) => {
      const random = new Random(seed);
      let wasReplaced = (): boolean => false;
      const script = (context: ScriptContext): void => {
        const member = context.members[learners > 0 ? voters : random.below(voters)];
        if (member === undefined) throw new Error("no such member");
        wasReplaced = replaceOutdatedMember(context);
        context.after(random.below(8 * seconds), () => {
          const copy = member.disk.copy(random);
          context.after(random.below(4 * seconds), () => {
            restore(member, copy);
            // While the disk is being restored, the other members replicate everything that this member had stored.
            context.after(4 * seconds, () => member.start());
          });
        });
      };
      simulate(seed, { profile: createProfile(voters, learners), script });
      return wasReplaced();
    });
    // A member that was the leader is not detected, and catches up like any other member.
    expect(replacements.length).toBeGreaterThan(seeds.length / 3);
  },
  300_000,
);

test("loses a write that only the restored voter and a failed leader had stored", () => {
  const script = (context: ScriptContext): void =>
    context.after(5 * seconds, () => {
      const [leader, restored] = [findLeader(context), findFollower(context)];
      const copy = restored.disk.copy(new Random(1));
      for (const member of context.members) if (member !== leader && member !== restored) isolate(context, member);
      context.after(3 * seconds, () => {
        leader.crash(true);
        restore(restored, copy);
        context.network.heal();
        restored.start();
      });
    });
  expect(() => simulate(1, { profile: createQuietProfile(3), script })).toThrow("lacks committed entry");
});

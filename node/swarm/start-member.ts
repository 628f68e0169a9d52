import type { Clock, Random } from "../../base/clock.ts";
import type { NodeDescription } from "../../model/node/node.ts";
import { type Id, idFromBytes } from "../../model/shared/id.ts";
import type { Addresses } from "../host/address.ts";
import type { Member, MemberOptions } from "../member/member.ts";

export interface NodeOptions extends Omit<MemberOptions, "random"> {
  readonly random: Random;
  readonly clock: Clock;
  readonly engineSocket: string;
  readonly defaults: { readonly advertise: string; readonly dataPath: string; readonly listen: string };
  /** Returns the host details that the Docker Engine reports, or undefined if the engine is unavailable. */
  readonly describe: () => Promise<NodeDescription | undefined>;
  /** Removes the swarm's networks from this host after the node has left. */
  readonly cleanUp: () => Promise<void>;
}

/** Converts addresses to the corresponding identity fields. */
export function toAddressFields({ advertise, listen, dataPath }: Addresses): {
  readonly advertiseAddress: string;
  readonly listenAddress: string;
  readonly dataPathAddress: string;
} {
  return { advertiseAddress: advertise, listenAddress: listen, dataPathAddress: dataPath };
}

/**
 * Starts this node as a new swarm member. `prepare` runs the steps that may fail, and the identity is written to disk
 * only after they succeed.
 */
export async function startMember(member: Member, prepare: () => Promise<void>): Promise<Member> {
  try {
    await prepare();
    await member.save();
    await member.run();
    return member;
  } catch (error) {
    await member.stop();
    throw error;
  }
}

export function newId<Kind extends string>(random: Random): Id<Kind> {
  return idFromBytes<Kind>(random.bytes(25));
}

import type { Clock, Random } from "../base/clock.ts";
import { type Id, idFromBytes } from "../base/id.ts";
import type { NodeDescription } from "../model/node/node.ts";
import type { Addresses } from "./address.ts";
import type { Member, MemberOptions } from "./member.ts";

export interface NodeOptions extends Omit<MemberOptions, "random"> {
  readonly random: Random;
  readonly clock: Clock;
  readonly engineSocket: string;
  readonly defaults: { readonly advertise: string; readonly dataPath: string; readonly listen: string };
  /** This machine's description by its engine; undefined while the engine does not answer. */
  readonly describe: () => Promise<NodeDescription | undefined>;
  /** Removes the swarm's networks from this machine, after the node has left. */
  readonly cleanUp: () => Promise<void>;
}

/** The fields of an identity that contain addresses. */
export function addressFieldsOf({ advertise, listen, dataPath }: Addresses): {
  readonly advertiseAddress: string;
  readonly listenAddress: string;
  readonly dataPathAddress: string;
} {
  return { advertiseAddress: advertise, listenAddress: listen, dataPathAddress: dataPath };
}

/** Starts a new member of a swarm. `first` contains the steps that may be refused; the identity is written to disk after them. */
export async function startMember(member: Member, first: () => Promise<void>): Promise<Member> {
  try {
    await first();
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

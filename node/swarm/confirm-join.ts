import { setTimeout } from "node:timers/promises";
import type { Clock } from "../../base/clock.ts";
import { SkeinError } from "../../model/shared/error.ts";
import type { Member } from "../member/member.ts";

/** Covers the switch of a whole cluster, and several lost handshakes, which WireGuard repeats after five seconds. */
const timeoutMs = 30_000;
const pollMs = 250;

/**
 * Waits until the new node's encrypted traffic passes, and throws UNAVAILABLE if it does not. The node then stays in the
 * swarm, where nothing depends on it, so that opening the port is the whole fix. The request's own timeout does not
 * apply, because it would end the wait before the cause is reported.
 */
export async function confirmJoin(member: Member, clock: Clock): Promise<void> {
  const deadline = clock.monotonic() + timeoutMs;
  for (; ; await setTimeout(pollMs)) {
    const obstacles = await member.listJoinObstacles();
    if (obstacles.length === 0) return;
    if (clock.monotonic() < deadline) continue;
    const withheld = member.identity.role === "manager" ? "no vote and no traffic" : "no traffic";
    throw new SkeinError("UNAVAILABLE", {
      reason: `the join is incomplete: ${obstacles.slice(0, 3).join("; ")}. This node gets ${withheld} until that is fixed, and the join then finishes automatically`,
    });
  }
}

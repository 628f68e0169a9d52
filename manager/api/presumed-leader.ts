import type { Answer, Call, ClusterRoute } from "./call.ts";
import type { ManagerPort, NodePort, PresumedLeader } from "./port.ts";

/**
 * Runs a write on this node if it considers itself the leader. Returns undefined if nothing was done and the call must
 * take the normal path, which confirms leadership with a quorum before reading. A write can skip that check: if its
 * entry was proposed after the read and commits in the leader's own term, no other leader had committed anything by
 * then (docs/adr/0007). A response without such an entry, such as a validation error, is confirmed with a quorum first.
 */
export async function changeAtPresumedLeader(
  node: NodePort,
  route: ClusterRoute,
  call: Call,
): Promise<Answer | undefined> {
  const leader = call.method === "GET" || call.method === "HEAD" ? undefined : node.presumedLeader();
  if (leader === undefined) return undefined;
  const watched = new WatchedManager(leader);
  const isProved = async (): Promise<boolean> => watched.hasSubmitted || (await leader.confirm(call.signal));
  let answer: Answer;
  try {
    answer = await route.handle(watched.manager, call);
  } catch (error) {
    if (await isProved()) throw error;
    return undefined;
  }
  return (await isProved()) ? answer : undefined;
}

/** Records whether the route submitted a command. If so, its response or error is based on up-to-date rows. */
class WatchedManager {
  hasSubmitted = false;
  readonly manager: ManagerPort;

  constructor({ manager }: PresumedLeader) {
    this.manager = submittingBy(manager, (command, signal) => {
      this.hasSubmitted = true;
      return manager.submit(command, signal);
    });
  }
}

/** Returns a copy of the manager with `submit` replaced. */
export function submittingBy(manager: ManagerPort, submit: ManagerPort["submit"]): ManagerPort {
  return {
    submit,
    view: () => manager.view(),
    now: () => manager.now(),
    managerStates: () => manager.managerStates(),
    isUpToDate: (task) => manager.isUpToDate(task),
    wasAskedAgain: (service) => manager.wasAskedAgain(service),
    noteAskedAgain: (service) => manager.noteAskedAgain(service),
    usage: manager.usage,
    moves: (id) => manager.moves(id),
    explain: (service) => manager.explain(service),
    outage: (node, cause) => manager.outage(node, cause),
    questionsOf: (node) => manager.questionsOf(node),
    mintToken: () => manager.mintToken(),
    prepareCa: (config) => manager.prepareCa(config),
    mintUnlockKey: () => manager.mintUnlockKey(),
    logs: (request, signal) => manager.logs(request, signal),
    watch: (signal) => manager.watch(signal),
    latestEvents: () => manager.latestEvents(),
    snapshot: () => manager.snapshot(),
  };
}

import type { Answer, Call, ClusterRoute } from "./call.ts";
import type { ManagerPort, NodePort, PresumedLeader } from "./port.ts";

/**
 * Makes a change on this node, if its manager believes that it leads. Undefined when nothing was done and the call has
 * to go the usual way, which asks a quorum before rows are read. A change does not need that: if its entry was proposed
 * after the rows were read, and is committed in the leader's own term, then no other leader had committed anything by
 * then (docs/adr/0007). An answer without such an entry, such as a refusal before anything was submitted, is confirmed
 * by a quorum first.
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

/**
 * Records whether the route has submitted a command. If it has, its answer, even a refusal, is based on rows that were
 * up to date.
 */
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

/** The same manager, but commands go to `submit`. */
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

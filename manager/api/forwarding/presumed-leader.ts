import type { ManagerBackend, NodeBackend, PresumedLeader } from "../backend.ts";
import type { ApiResponse, Call, ClusterRoute } from "../call.ts";
import { prepareJson } from "../http/body.ts";

/**
 * Runs a write on this node if the node considers itself the leader. The usual quorum check is skipped, because the
 * commit itself confirms leadership: if the Raft entry commits in this leader's term, the state that the write read was
 * up to date (docs/adr/0007). Some writes submit no entry, for example after a validation error. For these writes, a
 * quorum check runs before the response is sent.
 *
 * Returns undefined if the write was not executed. The caller must then serve the call in the normal way.
 */
export async function writeOnPresumedLeader(
  node: NodeBackend,
  route: ClusterRoute,
  call: Call,
): Promise<ApiResponse | undefined> {
  const leader = call.method === "GET" || call.method === "HEAD" ? undefined : node.presumedLeader();
  if (leader === undefined) return undefined;
  await prepareJson(call);
  const tracker = new SubmitTracker(leader);
  const isLeadershipConfirmed = async (): Promise<boolean> =>
    tracker.hasSubmitted || (await leader.confirm(call.signal));
  let response: ApiResponse;
  try {
    response = await route.handle(tracker.manager, call);
  } catch (error) {
    if (await isLeadershipConfirmed()) throw error;
    return undefined;
  }
  return (await isLeadershipConfirmed()) ? response : undefined;
}

/**
 * Records whether the route submitted a command. If so, the route's response or error is known to be based on
 * up-to-date state.
 */
class SubmitTracker {
  hasSubmitted = false;
  readonly manager: ManagerBackend;

  constructor({ manager }: PresumedLeader) {
    this.manager = withSubmit(manager, (command, signal) => {
      this.hasSubmitted = true;
      return manager.submit(command, signal);
    });
  }
}

/** Returns a copy of the manager with `submit` replaced. */
export function withSubmit(manager: ManagerBackend, submit: ManagerBackend["submit"]): ManagerBackend {
  return {
    submit,
    random: manager.random,
    view: () => manager.view(),
    now: () => manager.now(),
    managerStates: () => manager.managerStates(),
    isUpToDate: (task) => manager.isUpToDate(task),
    wasLastUpdateNoOp: (service) => manager.wasLastUpdateNoOp(service),
    recordNoOpUpdate: (service) => manager.recordNoOpUpdate(service),
    getComponent: (create) => manager.getComponent(create),
    moves: (id) => manager.moves(id),
    explain: (service, options) => manager.explain(service, options),
    outage: (node, cause) => manager.outage(node, cause),
    queryClientOf: (node) => manager.queryClientOf(node),
    openChannel: (node, request, signal) => manager.openChannel(node, request, signal),
    mintToken: () => manager.mintToken(),
    prepareCa: (config) => manager.prepareCa(config),
    probePort: (address, port) => manager.probePort(address, port),
    mintUnlockKey: () => manager.mintUnlockKey(),
    logs: (request, signal) => manager.logs(request, signal),
    watch: (signal) => manager.watch(signal),
    latestEvents: () => manager.latestEvents(),
    snapshot: () => manager.snapshot(),
  };
}

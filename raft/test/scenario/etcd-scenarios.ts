/**
 * The directory with the interaction scenarios of the etcd/raft project. These scenarios are not part of this
 * repository. Undefined if the environment variable ETCD_RAFT_SCENARIOS is not set.
 */
export const etcdScenarios: string | undefined = process.env["ETCD_RAFT_SCENARIOS"] || undefined;

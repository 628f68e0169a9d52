import { parserLimits } from "../../base/parser-limits.ts";

/** All resource limits. They prevent unbounded growth. When a limit is exceeded, the error names that limit. */
export const limits = {
  ...parserLimits,
  /** Maximum number of commands and status reports that can be queued for the leader to process. */
  inboxMax: 10_000,
  /** Maximum number of inputs (commands, reports, events) per planning cycle. */
  cycleInputsMax: 2_000,
  /**
   * Maximum number of task status reports that the leader processes per planning cycle. Each cycle writes one Raft
   * entry, and each report adds about 600 bytes to the entry.
   */
  cycleReportsMax: 2_000,
  /**
   * Target size in bytes of the Raft entry that the leader writes per planning cycle. A single large change may exceed
   * this size.
   */
  entryBytesMax: 1_500_000,
  /** Maximum size in bytes of a proposed Raft entry. */
  proposalBytesMax: 8 * 1024 * 1024,
  /**
   * Maximum number of replicas per service, or completions per job. Clusters with a million tasks have been
   * benchmarked.
   */
  serviceTasksMax: 100_000,
  /**
   * Maximum JSON size of a service spec. One Raft entry may hold the service's current spec, its previous spec, a
   * task's copy of the spec, and the service's ports. Their total size must not exceed `proposalBytesMax`.
   */
  serviceSpecBytesMax: 1024 * 1024,
  /** Maximum JSON size of a network, node or swarm spec, and of a service's registry credentials. */
  specBytesMax: 64 * 1024,
  /**
   * Maximum total size of a service's secrets and configs. A node keeps them in memory and writes them out for each
   * task.
   */
  serviceSecretBytesMax: 128 * 1024 * 1024,
  /**
   * Maximum total stored size of a service's networks. The limit is needed because a new task and its updated networks
   * must fit into one Raft entry.
   */
  serviceNetworkBytesMax: 2 * 1024 * 1024,
  /**
   * Limits the total size of a service's endpoint data. The total is the JSON size of the ports and network
   * attachments, multiplied by the number of tasks.
   */
  serviceEndpointBytesMax: 32 * 1024 * 1024,
  /** Maximum number of finished tasks that one planning cycle deletes per service. */
  taskDeletionsPerCycleMax: 20_000,
  /** Maximum number of tasks placed per planning cycle. The next cycle places the rest. */
  placementsPerCycleMax: 5_000,
  requestBytesMax: 16 * 1024 * 1024,
  /** Maximum total size of the large request bodies that a node holds at a time. Further requests wait. */
  concurrentRequestBytesMax: 64 * 1024 * 1024,
  /**
   * Large list responses are serialized in batches, one batch per event loop iteration. This limit and the next one cap
   * the number of objects and JSON characters in a batch, so that a batch takes about 5 ms.
   */
  listBatchRowsMax: 1_000,
  listBatchLengthMax: 1024 * 1024,
  secretBytesMax: 512_000,
  configBytesMax: 1_024_000,
  /**
   * Maximum length of a string in a request. Linux rejects arguments and environment variables longer than 131,072
   * bytes.
   */
  stringLengthMax: 1024 * 1024,
  /** Maximum number of array items or object fields in a request. */
  collectionSizeMax: 10_000,
  /** Maximum number of published ports per service. The limit equals the number of valid port numbers. */
  portsMax: 65_535,
  /**
   * Maximum number of constraints, platforms and generic resources per service. The scheduler evaluates each of these
   * rules for every node. The limit still allows a service to have a separate constraint for each node.
   */
  placementRulesMax: 1_000,
  constraintLengthMax: 1_000,
  /** Maximum number of placement preferences per service. Each preference subdivides the nodes further. */
  preferencesMax: 100,
  /**
   * Maximum length of an image reference. Docker allows 255 characters for the name, 128 for the tag and 135 for the
   * digest.
   */
  imageLengthMax: 1_000,
  /**
   * Maximum length of a `skein.` label value. The limit is high because a label may list the addresses of a thousand
   * nodes.
   */
  labelLengthMax: 20_000,
  /** Maximum number of affinity terms per service. Each term is evaluated for every node. */
  affinityTermsMax: 100,
  /** Maximum length of a cron schedule. Listing every minute, hour, day, month and weekday takes 360 characters. */
  scheduleLengthMax: 1_000,
  /** Maximum number of filter values per request. Each value is compared with every listed object. */
  filterValuesMax: 1_000,
  /** Maximum nesting depth of arrays and objects in a request. */
  jsonDepthMax: 200,
  /**
   * Maximum number of networks per service or standalone container. A reverse proxy may join the networks of many
   * stacks.
   */
  networksMax: 1_000,
  /**
   * Maximum total number of evaluation steps for the templates of a task spec. Each operand and each range iteration
   * costs one step. A function also costs one step per 128 characters that it processes.
   */
  templateStepsMax: 100_000,
  /** Maximum width and precision in a template's printf. */
  printfSizeMax: 1_000,
  /** Maximum total length of the expanded templates of a task spec. */
  expandedLengthMax: 4 * 1024 * 1024,
  nameLengthMax: 63,
  /** Maximum number of previous specs that a service keeps for rollback, and the maximum total size of those specs. */
  revisionsMax: 10,
  revisionBytesMax: 64 * 1024,
  reportsPerMessageMax: 1_000,
  assignmentsPerMessageMax: 2_000,
  grpcMessageBytesMax: 32 * 1024 * 1024,
  /**
   * Maximum size of a message from a worker. The largest message holds a thousand task reports, each with an error of a
   * few thousand characters.
   */
  workerMessageBytesMax: 8 * 1024 * 1024,
  /**
   * Maximum size of a message from a client that has no certificate yet. A join request must fit: it holds a
   * certificate signing request, a join token and a node description.
   */
  anonymousMessageBytesMax: 128 * 1024,
  /**
   * Maximum number of open connections from clients without a certificate. A joining node needs its connection for a
   * second or two.
   */
  anonymousConnectionsMax: 1_000,
  /**
   * Maximum size of the headers of a remote API request. The limit matters because the client cannot be authenticated
   * until all headers have arrived.
   */
  remoteHeaderBytesMax: 256 * 1024,
  /** Maximum number of open connections per remote API client. */
  connectionsPerCallerMax: 1_000,
  /** Maximum JSON size of a node description, which consists mostly of engine labels and generic resources. */
  descriptionBytesMax: 64 * 1024,
  /** Maximum number of stopped standalone containers per node whose IP addresses stay reserved. */
  stoppedContainersPerNodeMax: 100,
  /**
   * Maximum number of standalone containers that one node can attach to swarm networks, and the maximum JSON size of
   * each attachment.
   */
  attachmentsPerNodeMax: 2_000,
  attachmentBytesMax: 256 * 1024,
  /** Maximum length of a message or error that a node reports. Longer strings are truncated. */
  reportedTextMax: 4_096,
  /** Maximum length of a certificate signing request. A request for a P-256 key has about 300 characters. */
  certificateRequestLengthMax: 4_096,
  /** Maximum size of a log line. Longer lines are split. Docker Engine splits lines at 16 KiB. */
  logLineBytesMax: 64 * 1024,
  /** Maximum size of a line or frame in a Docker Engine stream. Even an event with many labels stays far below this. */
  engineLineMax: 64 * 1024 * 1024,
  /**
   * Maximum number of containers that a worker starts concurrently. The same limit applies separately to stopping
   * containers.
   */
  workerParallelMax: 8,
  /** Number of past events that clients can request. Docker Engine keeps the same number. */
  eventsMax: 256,
  /** Maximum number of access grants for the remote API. */
  grantsMax: 1_000,
  /** Maximum number of alert webhooks. */
  alertsMax: 20,
  /** Maximum number of changes in the audit log. */
  auditedChangesMax: 1_000,
  /**
   * Maximum number of denied requests in the audit log. This limit is separate from the limit for successful changes.
   * Similar denied requests are merged into one record.
   */
  auditedDenialsMax: 200,
  /** Maximum length of each string in an audit record. */
  auditedTextMax: 300,
  /**
   * The swarm keeps this many previous unlock keys. A manager needs a previous key if it was offline when the key was
   * rotated.
   */
  unlockKeysMax: 100,
  /** Maximum number of stored results of idempotent requests. */
  idempotencyKeysMax: 5_000,
  /** Number of past runs that are stored with a scheduled job. */
  jobRunsMax: 10,
  /**
   * Maximum number of concurrent DNS queries per container and per node. Each query may use up to four sockets. As an
   * example of heavy use, a mail server that sends 1,000 queries per second has about 300 in flight if 5% of them time
   * out.
   */
  dnsQueriesPerTaskMax: 500,
  dnsQueriesMax: 1_000,
  /** Maximum number of DNS-over-TCP connections per container and per node. Clients use TCP for large responses. */
  dnsConnectionsPerTaskMax: 64,
  dnsConnectionsMax: 256,
  /**
   * Maximum total size of the DNS responses on one TCP connection. When the limit is reached, the client must
   * reconnect. Without this limit, the kernel would buffer 4 MB for a client that never reads.
   */
  dnsConnectionBytesMax: 512 * 1024,
} as const;

/**
 * Durations in milliseconds. If a value differs from Swarm's, its comment explains why (see
 * docs/reference/swarm-differences.md).
 */
export const times = {
  /**
   * The default heartbeat period. Swarm uses 5 s. Skein uses 1 s, so that a task on a failed worker is replaced in less
   * than five seconds.
   */
  heartbeatMs: 1_000,
  /**
   * The allowed range for the heartbeat period. A minimum is needed because workers send at most one message every 50
   * ms. A maximum is needed because timer delays overflow at a few weeks.
   */
  heartbeatMsMin: 100,
  heartbeatMsMax: 3_600_000,
  /**
   * The heartbeat period is at least this value multiplied by the number of nodes. The leader therefore receives at
   * most 1,000 heartbeats per second.
   */
  heartbeatMsPerNode: 1,
  /**
   * After a leader failure, workers spread their reconnection attempts over a time window. The window grows by this
   * amount for each node, which is roughly the time that a manager needs to accept one worker.
   */
  spreadMsPerNode: 3,
  /**
   * For each node beyond the first 1,000, the reconnect window grows by this additional amount. Large clusters need the
   * extra time because a manager can queue only a limited number of connections.
   */
  spreadMsPerExtraNode: 9,
  /** Number of missed heartbeats after which a node is marked down. */
  heartbeatGrace: 3,
  /**
   * The heartbeat period of a node while its skeind restarts. It is long enough for a slow host to start the daemon
   * again.
   */
  restartingHeartbeatMs: 5_000,
  /** If there is no leader for longer than this, nodes start to back off between connection attempts. */
  leaderlessBackoffAfterMs: 5_000,
  /**
   * A new leader gives nodes a grace period to reconnect. If the cluster had no leader for a long time, the grace
   * period is multiplied by this factor. Nodes then need more time, because they may have to wait for a failed
   * connection attempt and a backoff delay.
   */
  lateLeaderGraceFactor: 4,
  /**
   * A new leader extends the reconnect grace period while nodes are still reconnecting. This is the maximum factor by
   * which the period can grow.
   */
  reconnectGraceFactorMax: 10,
  restartDelayMs: 5_000,
  /** A task that has run for this long is not considered to be crash-looping. */
  stableAfterMs: 10 * 60_000,
  updateMonitorMs: 5_000,
  stopGraceMs: 10_000,
  /** A database may have to write its memory to disk before it exits. */
  dataStopGraceMs: 60_000,
  requestMs: 20_000,
  /** How long the result of an idempotent request is kept for retries. */
  idempotencyKeyTtlMs: 10 * 60_000,
  /** The delay between removing a task from all load balancers and sending the task its stop signal. */
  drainMs: 500,
  /**
   * A container that is still running this long after SIGKILL is considered unkillable, and Skein stops waiting for it
   * to exit.
   */
  unkillableMs: 60_000,
  /** When a service is rebalanced, at least this much time passes between two task moves. */
  rebalanceCooldownMs: 60_000,
  rebalanceCheckMs: 1_000,
  orphanMs: 24 * 3_600_000,
  /**
   * If a scheduled job run is overdue by more than this duration, the skein.schedule.misfire label decides how it is
   * handled. A leader change takes less time, so it does not cause a misfire.
   */
  misfireMs: 60_000,
  /** A missed job run that is overdue by more than this is always skipped. */
  misfireMaxMs: 3_600_000,
} as const;

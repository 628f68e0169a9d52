/** All limits in one place. Whoever reaches one gets an error that names it; nothing grows without bound. */
export const limits = {
  /** Commands and reports waiting for the leader's next turn. */
  inboxMax: 10_000,
  /** Inputs (commands, reports, events) that one turn takes. */
  turnInputsMax: 2_000,
  /** Task reports that one turn takes. Each one writes a task row of about six hundred bytes into the turn's Raft entry. */
  turnReportsMax: 2_000,
  /** Bytes that a turn puts into one Raft entry. A single change may exceed this. */
  entryBytesMax: 1_500_000,
  /** Bytes of the largest Raft entry that is proposed at all. */
  proposalBytesMax: 8 * 1024 * 1024,
  /** Replicas of a service, or completions of a job. Clusters with a million tasks were measured. */
  serviceTasksMax: 100_000,
  /**
   * Bytes of a service's spec as JSON. The service's row holds the spec, the previous spec and the ports, and shares an entry with a task
   * that holds the spec again: all of that must fit into `proposalBytesMax`.
   */
  serviceSpecBytesMax: 1024 * 1024,
  /** Bytes of the spec of a network, a node or the swarm as JSON, and of a service's registry credentials. */
  specBytesMax: 64 * 1024,
  /** Bytes of all secrets and configs of a service. A node holds them in memory, and writes them for each task. */
  servicePayloadBytesMax: 128 * 1024 * 1024,
  /** Bytes of the rows of all networks of a service. The entry that creates a task rewrites these rows. */
  serviceNetworkBytesMax: 2 * 1024 * 1024,
  /** Bytes of a service's ports and network attachments as JSON, multiplied by the number of its tasks. */
  serviceEndpointBytesMax: 32 * 1024 * 1024,
  /** Ended tasks of one service that one turn deletes. */
  taskDropsPerTurnMax: 20_000,
  /** Tasks placed by one turn; the next turn places the rest. */
  placementsPerTurnMax: 5_000,
  requestBytesMax: 16 * 1024 * 1024,
  /** Rows of a list response, and characters of their JSON, that one event loop iteration serializes: about five milliseconds of work. */
  listBatchRowsMax: 1_000,
  listBatchLengthMax: 1024 * 1024,
  secretBytesMax: 512_000,
  configBytesMax: 1_024_000,
  /** Characters of a duration, a size, or a single word. Go writes durations with at most 25. */
  quantityLengthMax: 64,
  /** Characters of a text in a request. Linux starts no program with an argument or a variable of more than 131,072. */
  textLengthMax: 1024 * 1024,
  /** Characters of an IP address or subnet: IPv6 has up to 45, and its prefix length 4. */
  addressLengthMax: 49,
  /** Items of a list, or fields of an object, in a request. */
  membersMax: 10_000,
  /** Ports that a service publishes: as many as there are port numbers. */
  portsMax: 65_535,
  /** Constraints, platforms and generic resources of a service. Each is checked for every node. The limit allows one for every node. */
  placementRulesMax: 1_000,
  constraintLengthMax: 1_000,
  /** Placement preferences of a service. Each one divides the nodes into further groups. */
  preferencesMax: 100,
  /** Characters of an image reference. Docker's names have up to 255, its tags 128, its digests 135. */
  imageLengthMax: 1_000,
  /** Characters of the value of a `skein.` label, such as the addresses of a thousand nodes. */
  labelLengthMax: 20_000,
  /** Terms of a service's affinity. Each is checked for every node. */
  affinityTermsMax: 100,
  /** Characters of a cron schedule. Naming every minute, hour, day, month and weekday takes 360. */
  scheduleLengthMax: 1_000,
  /** Values of all filters in one request. Each is compared with every row. */
  filterValuesMax: 1_000,
  /** How deep lists and objects are nested in a request. */
  jsonDepthMax: 200,
  /** Networks of a service, or of a container started by hand. Reverse proxies are on the networks of many stacks. */
  networksMax: 1_000,
  /** Characters of a template. A config can be one large template. */
  templateLengthMax: 1024 * 1024,
  /** How deep blocks and parentheses are nested in a template; each {{else if}} adds one level. */
  templateDepthMax: 500,
  /** Actions and words within them, summed over all templates of a task's spec. */
  templateWordsMax: 50_000,
  /**
   * Steps of evaluating all templates of a task's spec. An operand, a pass of a range, and every 128 characters that a function handles are
   * one step each.
   */
  templateStepsMax: 100_000,
  /** Width and precision that a template's printf accepts. */
  printfSizeMax: 1_000,
  /** Characters of the expanded text, summed over all templates of a task's spec. */
  expandedLengthMax: 4 * 1024 * 1024,
  nameLengthMax: 63,
  /** Former specs of a service that a rollback can go back to, and the bytes that they may add to the service's row. */
  revisionsMax: 10,
  revisionBytesMax: 64 * 1024,
  reportsPerMessageMax: 1_000,
  assignmentsPerMessageMax: 2_000,
  grpcMessageBytesMax: 32 * 1024 * 1024,
  /** Bytes of one message from a worker. Most of it is a thousand task reports, each with an error of some thousand characters. */
  workerMessageBytesMax: 8 * 1024 * 1024,
  /** Bytes of one message from a caller without a certificate: a certificate request, a token, a node's description. */
  anonymousMessageBytesMax: 128 * 1024,
  /** Open connections of callers without a certificate. A joining node needs its connection for a second or two. */
  anonymousConnectionsMax: 1_000,
  /** Bytes of a request's headers over the network. Before they are complete, nobody knows who sends them. */
  remoteHeaderBytesMax: 256 * 1024,
  /** Open connections of one caller over the network. */
  connectionsPerCallerMax: 1_000,
  /** Bytes of a node's description as JSON. Most of it are the engine's labels and generic resources. */
  descriptionBytesMax: 64 * 1024,
  /** Stopped standalone containers that keep their addresses, for each node. */
  stoppedContainersPerNodeMax: 100,
  /** Containers started by hand on the swarm's networks, for each node, and the bytes of one's description as JSON. */
  attachmentsPerNodeMax: 2_000,
  attachmentBytesMax: 256 * 1024,
  /** Characters of a message or an error that a node reports; the rest is cut off. */
  reportedTextMax: 4_096,
  /** Characters of a certificate request. One for a P-256 key has about 300. */
  certificateRequestLengthMax: 4_096,
  /** Bytes of a log line; a longer line is split. Docker Engine keeps up to 16 KiB together. */
  logLineBytesMax: 64 * 1024,
  /** Characters of a line, or bytes of a frame, in a stream from an engine. No event reaches this, however many labels it contains. */
  engineLineMax: 64 * 1024 * 1024,
  /** Containers that one worker starts at the same time. As many may be stopping. */
  workerParallelMax: 8,
  /** Past events that clients can ask for; Docker Engine keeps as many. */
  eventsMax: 256,
  /** Of people and programs that may call the API over the network. */
  grantsMax: 1_000,
  /** Webhooks that are told what goes wrong. */
  alertsMax: 20,
  /** Changes that `skein audit` lists. */
  auditedChangesMax: 1_000,
  /** Refused changes among them, beside the ones that were made; refusals that are alike count as one. */
  auditedRefusalsMax: 200,
  /** Characters of each text that is kept of such a change. */
  auditedTextMax: 300,
  /** Unlock keys that the swarm remembers, for managers that were away while the key changed so many times. */
  unlockKeysMax: 100,
  /** Changes with an idempotency key whose results are kept. */
  keyedChangesMax: 5_000,
  /** Past runs of a scheduled job that are kept in its service's row. */
  jobRunsMax: 10,
  /**
   * DNS queries that one container, and all containers of a node, can have open at the same time. Each may take up to four sockets. A mail
   * server that sends a thousand queries a second, of which every twentieth gets no answer, has about three hundred open.
   */
  nameQuestionsPerTaskMax: 500,
  nameQuestionsMax: 1_000,
  /** TCP connections for DNS queries, which clients use for long answers: for one container, and for all containers of a node. */
  nameConnectionsPerTaskMax: 64,
  nameConnectionsMax: 256,
  /**
   * Bytes of DNS answers on one TCP connection; then the client has to open another. For a client that reads nothing, the kernel would
   * buffer four megabytes.
   */
  nameConnectionBytesMax: 512 * 1024,
} as const;

/** Times in milliseconds. Where one differs from Swarm's, the comment says why (see docs/reference/swarm-differences.md). */
export const times = {
  /** Swarm: 5 s. With one second, the replacement of a task whose worker was killed runs in less than five seconds. */
  heartbeatMs: 1_000,
  /** The range that a user can set. Workers send at most every 50 ms, and timers overflow after some weeks. */
  heartbeatMsMin: 100,
  heartbeatMsMax: 3_600_000,
  /** The heartbeat period is at least this long for each node, so that a leader gets at most a thousand heartbeats a second. */
  heartbeatMsPerNode: 1,
  /** Workers that lose their leader reconnect over a period of this length for each node. A manager needs about as long to accept one. */
  spreadMsPerNode: 3,
  /** Added to the period for each node beyond the first thousand, because a manager can accept no longer queue than those thousand make. */
  spreadMsPerNodeMore: 9,
  /** Heartbeats that a node must miss to count as down. */
  heartbeatGrace: 3,
  /** The heartbeat period of a node whose skeind restarts, so that a slow machine has time to start it again. */
  restartingHeartbeatMs: 5_000,
  /** After longer than this without a leader, nodes look for one at growing intervals. */
  quickSuccessionMs: 5_000,
  /** After such a period nodes get this many times the usual grace, which covers one failed attempt to connect and the pause after it. */
  lateLeaderGraceFactor: 4,
  /** While nodes keep reconnecting to a new leader, it waits up to this many times as long for the rest. */
  rollCallFactorMax: 10,
  restartDelayMs: 5_000,
  /** Swarm has no back-off: it waits equally long before every restart. */
  restartDelayMaxMs: 5 * 60_000,
  /** A task that ran this long is not crash-looping. */
  stableAfterMs: 10 * 60_000,
  updateMonitorMs: 5_000,
  stopGraceMs: 10_000,
  requestMs: 20_000,
  /** How long the result of a change with an idempotency key can be asked for again. */
  keyedChangeMs: 10 * 60_000,
  /** A stopping task is taken out of every load balancer this long before it gets its stop signal. */
  drainMs: 500,
  /** A container that still runs this long after SIGKILL cannot be killed, and Skein stops waiting for its end. */
  unkillableMs: 60_000,
  /** After Skein has moved a service's tasks for balance, it leaves the service alone for this long. */
  rebalanceRestMs: 60_000,
  rebalanceLookMs: 1_000,
  orphanMs: 24 * 3_600_000,
  /**
   * A scheduled run that is later than this counts as missed, and the label skein.schedule.misfire decides about it. A change of leader
   * takes less.
   */
  misfireMs: 60_000,
  /** A missed run that is later than this is never made up for. */
  misfireMaxMs: 3_600_000,
} as const;

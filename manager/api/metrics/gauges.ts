import { Gauge, type Registry } from "prom-client";

/* Declares the core metrics. The tables of docs/reference/metrics.md are generated from these declarations. */

/** Registers the gauges that every node reports about itself. */
export function createNodeGauges(registry: Registry) {
  const gauge = createGaugeFactory(registry);
  return {
    build: gauge("skein_build_info", "Always 1. The label is the version of skeind", ["version"]),
    node: gauge("swarm_node_info", "Always 1. Absent if the node is not part of a swarm", ["node_id", "swarm_id"]),
    isManager: gauge("swarm_node_manager", "Whether this node is a manager"),
    isLeader: gauge("swarm_manager_leader", "Whether this node is the leader"),
    isLocked: gauge("skein_node_locked", "Whether this manager is locked and waiting for docker swarm unlock"),
    logFull: gauge("skein_manager_disk_full", "Whether this manager has no space for the Raft log"),
    logTerm: gauge("skein_manager_raft_last_term", "Term of the last Raft entry, or 0 on a worker or locked manager"),
    logIndex: gauge(
      "skein_manager_raft_last_index",
      "Index of the last Raft entry, or 0 on a worker or locked manager",
    ),
  };
}

/** Registers the gauges that only the leader sets. */
export function createClusterGauges(registry: Registry) {
  const gauge = createGaugeFactory(registry);
  return {
    nodes: gauge("swarm_manager_nodes", "Number of nodes by state: unknown, down, ready or disconnected", ["state"]),
    tasks: gauge("swarm_manager_tasks_total", "Number of tasks by state", ["state"]),
    services: gauge("swarm_manager_services_total", "Number of services"),
    networks: gauge("swarm_manager_networks_total", "Number of networks"),
    secrets: gauge("swarm_manager_secrets_total", "Number of secrets"),
    configs: gauge("swarm_manager_configs_total", "Number of configs"),
    reachable: gauge("skein_manager_reachable", "Whether the manager is reachable and stores new Raft entries", [
      "node",
    ]),
    condition: gauge("skein_node_condition", "Set to 1 for each condition of a node, such as no-data-path", [
      "node",
      "condition",
    ]),
    diskFull: gauge("skein_node_disk_full", "Set to 1 for each directory that is out of disk space or inodes", [
      "node",
      "directory",
    ]),
    running: gauge("skein_service_tasks_running", "Number of running tasks. Absent for jobs", ["service"]),
    desired: gauge(
      "skein_service_tasks_desired",
      "Number of tasks that should run, or 0 for a stopped service. Absent for jobs",
      ["service"],
    ),
    update: gauge(
      "skein_service_update_state",
      "Always 1. The state of the last update is updating, paused, completed, rollback_started, rollback_paused or rollback_completed",
      ["service", "state"],
    ),
    updateFailed: gauge(
      "skein_service_update_failed",
      "Whether a failure has paused the last update or rollback. A canary that waits for its promotion is no failure",
      ["service"],
    ),
    rolledBack: gauge(
      "skein_service_automatic_rollback_timestamp_seconds",
      "Unix time at which a failed update was rolled back. Absent after a later update of the tasks, or after skein service dismiss",
      ["service"],
    ),
    outOfMemory: gauge(
      "skein_service_oom_exit_timestamp_seconds",
      "Unix time of the last out-of-memory exit in the service's task history",
      ["service"],
    ),
    stackFailure: gauge(
      "skein_stack_last_failure_timestamp_seconds",
      "Unix time of the last failed deploy or rollback in the stack's history",
      ["stack"],
    ),
    run: gauge(
      "skein_job_last_run",
      "Always 1. The label is the outcome of a scheduled job's last run, such as complete, failed or missed",
      ["service", "outcome"],
    ),
  };
}

function createGaugeFactory(registry: Registry) {
  return <Label extends string>(name: string, help: string, labelNames: readonly Label[] = []): Gauge<Label> =>
    new Gauge({ name, help, labelNames: [...labelNames], registers: [registry] });
}

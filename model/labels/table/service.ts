import { dumpPresets } from "../../backup/dump-presets.ts";
import { defaultRetentionText, parseRetentionText, type Retention } from "../../backup/retention.ts";
import {
  addressList,
  affinityTerms,
  commandLine,
  commandProbe,
  countOrPercentage,
  httpProbe,
  percentage,
  replicaRange,
  repositoryNamePattern,
  serviceNames,
  shellCommand,
  tcpProbe,
} from "./service-values.ts";
import {
  anyText,
  duration,
  flag,
  integer,
  type LabelTable,
  listOf,
  matching,
  oneOf,
  orWord,
  type ValueType,
} from "./value-types.ts";

/*
 * Declares the service labels, apart from those of HTTP routes. The validator, `x-skein`, its JSON Schema, the dashboard's
 * fields and the reference page all read these tables. A rule that involves several labels belongs in `labelRules`.
 */

const cron = anyText("a cron expression with five fields, or a shorthand such as @daily");
const timezone = anyText("a time zone such as Europe/Berlin");
const probeTime = duration({ min: "100ms", max: "1h" });
/** Nodes use these durations in timers, and a timer overflows above 24 days. */
const backupTime = duration({ min: "1s", max: "168h" });
const retention: ValueType<Retention> = {
  expected: "a retention policy such as 7d/4w/6m, or all",
  parse: parseRetentionText,
};

const availability = {
  "skein.on-lost": {
    type: oneOf("replace", "keep", "fence"),
    default: "replace",
    description:
      "What happens to a task whose node is down. `keep` waits for the node. `fence` also starts a new task only after the previous task is confirmed to have stopped",
  },
  "skein.lost-after": {
    type: duration(),
    default: "0s",
    description: "With `replace`, how long a node can be down before its tasks are replaced",
  },
  "skein.accept": {
    type: { ...anyText("a list of the names of losses"), yaml: "list" },
    description: "Names of the losses that a change may cause. On a node, the label applies to `node rm --force`",
  },
  "skein.stopped": {
    type: flag,
    default: "false",
    description: "`true` stops all tasks and keeps the replica count",
  },
  "skein.min-available": {
    type: countOrPercentage(0, "a number of tasks such as 2, or a percentage such as 50%"),
    defaultNote: "`0`, or a majority of three or more members with data",
    description: "How many tasks must keep running during planned changes. A percentage is rounded up",
  },
} as const satisfies LabelTable;

const checks = {
  "skein.ready.http": {
    type: httpProbe,
    description:
      "The task gets traffic if this port and path, such as `:8080/ready`, responds with a status from 200 to 299",
  },
  "skein.ready.tcp": {
    type: tcpProbe,
    description: "The task gets traffic if this port accepts a connection",
  },
  "skein.ready.command": {
    type: commandProbe,
    description: "The task gets traffic if this command exits with 0 in the container",
  },
  "skein.ready.interval": {
    type: probeTime,
    default: "2s",
    description: "Time between two probes",
  },
  "skein.ready.timeout": {
    type: probeTime,
    default: "3s",
    description: "How long a probe may take before it counts as failed",
  },
  "skein.ready.retries": {
    type: integer(1, 100),
    default: "3",
    description: "How many probes in a row must fail before the check fails",
  },
  "skein.primary.http": {
    type: httpProbe,
    description:
      "The task is the primary if this port and path, such as `:8080/primary`, responds with a status from 200 to 299",
  },
  "skein.primary.tcp": {
    type: tcpProbe,
    description: "The task is the primary if this port accepts a connection",
  },
  "skein.primary.command": {
    type: commandProbe,
    description: "The task is the primary if this command exits with 0 in the container",
  },
  "skein.primary.interval": {
    type: probeTime,
    default: "1s",
    description: "Time between two probes",
  },
  "skein.primary.timeout": {
    type: probeTime,
    default: "3s",
    description: "How long a probe may take before it counts as failed",
  },
  "skein.primary.retries": {
    type: integer(1, 100),
    default: "3",
    description: "How many probes in a row must fail before the check fails",
  },
} as const satisfies LabelTable;

const placement = {
  "skein.affinity": {
    type: affinityTerms,
    description: "The services with which a task must, or must not, share a node",
  },
  "skein.prefer": {
    type: affinityTerms,
    description: "Like `skein.affinity`, but Skein can still use nodes that do not match",
  },
  "skein.rank": {
    type: oneOf("tasks", "reserved"),
    default: "tasks",
    description:
      "Decides between nodes that run equally many tasks of this service. `tasks` prefers the fewest tasks in total, and `reserved` the lowest share of reserved CPU or memory",
  },
  "skein.rebalance": {
    type: oneOf("auto", "off"),
    defaultNote: "only if all replicas are on one node",
    description:
      "`auto` spreads running tasks again whenever they are uneven, for example after a node joins. `off` never does",
  },
} as const satisfies LabelTable;

const volumes = {
  "skein.volume-affinity": {
    type: oneOf("on", "off"),
    default: "on",
    description:
      "With `on`, a task runs only on the node that has its data. `off` lets the task start on another node, without that data",
  },
  "skein.volume-sharing": {
    type: oneOf("on", "off"),
    default: "off",
    description: "With `on`, several containers may write to the service's data at the same time",
  },
  "skein.volume-move": {
    type: oneOf("on", "off"),
    defaultNote: "`on` with `skein.standby`, else `off`",
    description: "`on` moves the service's volumes when their node is drained",
  },
  "skein.volume-move-keep": {
    type: duration(),
    default: "168h",
    description: "How long the old copy of a volume is kept after a move",
  },
  "skein.volume-ignore": {
    type: listOf("a list of absolute container paths such as /cache,/var/log/app", (path) => path.startsWith("/")),
    description: "Container paths whose data backups and moves leave behind",
  },
} as const satisfies LabelTable;

const standby = {
  "skein.standby": {
    type: orWord("off", duration({ min: "10s", max: "24h" })),
    default: "off",
    alias: "standby.every",
    description: "How often to refresh the standby copy",
  },
  "skein.standby.mode": {
    type: oneOf("pause", "live"),
    default: "pause",
    description:
      "`pause` briefly pauses the task during a refresh, to get a consistent copy. `live` never pauses the task, so the files of a copy may be from different moments",
  },
  "skein.standby.max-pause": {
    type: duration({ min: "1s", max: "10m" }),
    default: "5s",
    description: "How long a refresh may pause the task",
  },
  "skein.standby.max-age": {
    type: duration(),
    default: "10m",
    defaultNote: "or three refresh intervals if that is longer",
    description: "An alert fires if the copy is older than this. The value must be at least twice the refresh interval",
  },
} as const satisfies LabelTable;

const autoscaling = {
  "skein.autoscale": {
    type: replicaRange,
    description: "Minimum and maximum number of replicas",
  },
  "skein.autoscale.cpu": {
    type: percentage("80%", /^[1-9]\d{0,3}%$/),
    default: "80%",
    description: "Target CPU utilization per task, relative to its reservation, its limit, or one core",
  },
  "skein.autoscale.settle": {
    type: duration(),
    default: "5m",
    description: "How long the load must stay low before the service scales down",
  },
} as const satisfies LabelTable;

const schedules = {
  "skein.schedule": {
    type: cron,
    description: "When the job runs. Without a schedule, the job runs once",
  },
  "skein.schedule.timezone": {
    type: timezone,
    default: "UTC",
    description: "Time zone of the schedule",
  },
  "skein.schedule.overlap": {
    type: oneOf("skip", "queue", "replace"),
    default: "skip",
    description: "If the previous run is still active: `skip` the new run, `queue` it, or `replace` the previous run",
  },
  "skein.schedule.misfire": {
    type: oneOf("run", "skip"),
    default: "run",
    description:
      "What happens to runs that were missed while the cluster had no leader. `run` starts the latest missed run if it is at most an hour late. `skip` skips every run that is more than a minute late",
  },
  "skein.schedule.suspend": {
    type: flag,
    default: "false",
    description: "`true` suspends the schedule",
  },
} as const satisfies LabelTable;

const restarts = {
  "skein.restart.backoff": {
    type: oneOf("on", "off", "true", "false"),
    default: "on",
    description: "`off` keeps the restart delay constant",
  },
  "skein.restart.max-delay": {
    type: duration(),
    default: "5m",
    defaultNote: "or `8s` while the service has no healthy task",
    description:
      "Upper limit of the restart delay, which starts at `--restart-delay` and doubles after each failure. A longer `--restart-delay` wins",
  },
  "skein.restart.stable-after": {
    type: duration(),
    defaultNote: "the restart policy's window, or `10m`",
    description:
      "When a task has run for this long, or exits with code 0, the restart delay returns to its initial value",
  },
} as const satisfies LabelTable;

const images = {
  "skein.pull": {
    type: oneOf("always", "missing"),
    defaultNote: "once for each version of the service",
    description:
      "`always` pulls the image at every task start. `missing` pulls only if the node does not have the image",
  },
  "skein.follow": {
    type: orWord("off", duration({ min: "10s", max: "168h" })),
    default: "off",
    description: "How often to check the image tag, and to update the service if the tag has moved",
  },
} as const satisfies LabelTable;

const ports = {
  "skein.publish-ipv6": {
    type: oneOf("auto", "relay"),
    default: "auto",
    description: "`relay` lets IPv6 clients reach an IPv4-only service: `skeind` forwards their connections over IPv4",
  },
  "skein.publish-on": {
    type: orWord("all", addressList("127.0.0.1,10.0.0.0/8")),
    default: "all",
    defaultNote: "but a database port needs an explicit value",
    description: "Publishes the service's ports only on the node addresses that match",
  },
  "skein.sticky": {
    type: oneOf("client-ip", "off"),
    default: "off",
    description:
      "`client-ip` sends all connections from one IP address to the same task, whichever node they arrive at",
  },
  "skein.take-ports": {
    type: flag,
    default: "false",
    description:
      "`true` lets the service publish a port even if a process on the host listens on it. That process then no longer receives connections",
  },
} as const satisfies LabelTable;

const backups = {
  "skein.backup": {
    type: { ...oneOf("off"), expected: '"off", which is the only value, because backups are on by default' },
    description: "`off` turns off the backups of the service",
  },
  "skein.backup.to": {
    type: matching("the name of a backup target", repositoryNamePattern, ([name]) => name),
    defaultNote: "the default target",
    description: "Where the backups are stored",
  },
  "skein.backup.schedule": {
    type: orWord("off", cron),
    default: "@daily",
    description: "When backups are made. With `off`, they are made only on request",
  },
  "skein.backup.timezone": {
    type: timezone,
    default: "UTC",
    description: "Time zone of the backup and verification schedules",
  },
  "skein.backup.keep": {
    type: retention,
    default: defaultRetentionText,
    description:
      "`7d/4w/6m` keeps the newest backup of each of the last 7 days, 4 weeks and 6 months. The units are `l` (last), `h`, `d`, `w`, `m` and `y`, in UTC. `all` keeps all backups",
  },
  "skein.backup.mode": {
    type: oneOf("pause", "stop", "live", "command"),
    default: "pause",
    defaultNote: "or `command` with a dump",
    description: "How a backup gets consistent data",
  },
  "skein.backup.dump": {
    type: oneOf(...dumpPresets.keys()),
    description: "Supplies the dump, restore and verification commands for the official image",
  },
  "skein.backup.command": {
    type: shellCommand,
    description: "Runs in the task's container, and writes the dump to standard output",
  },
  "skein.backup.restore-command": {
    type: shellCommand,
    description: "Reads the dump from standard input. A dump cannot be restored without this command",
  },
  "skein.backup.volumes": {
    type: listOf("a list of volume names or container paths", () => true),
    defaultNote: "all",
    description: "The volumes that backups and restores cover. With a dump, list the volumes that the dump restores",
  },
  "skein.backup.max-downtime": {
    type: backupTime,
    default: "5m",
    defaultNote: "or `15s` for a pause on the default schedule",
    description: "How long a backup in the mode `pause` or `stop` may interrupt the task",
  },
  "skein.backup.timeout": {
    type: backupTime,
    default: "12h",
    description: "How long a backup, restore or verification may take",
  },
  "skein.backup.max-age": {
    type: duration({ min: "1s" }),
    defaultNote: "an hour after the second missed backup",
    description: "An alert fires if the last good backup is older than this",
  },
  "skein.backup.verify": {
    type: orWord("off", cron),
    default: "@weekly",
    description: "When the newest backup is restored as a test",
  },
  "skein.backup.verify-command": {
    type: shellCommand,
    description: "Checks the restored data in a scratch container, and must exit with 0",
  },
} as const satisfies LabelTable;

const releases = {
  "skein.release.command": {
    type: commandLine,
    description: "Runs once with the new image, before any task is replaced",
  },
  "skein.release.entrypoint": {
    type: commandLine,
    defaultNote: "the service's entrypoint",
    description: "Entrypoint of the release command. An empty value removes the entrypoint",
  },
  "skein.release.timeout": {
    type: duration({ min: "1s" }),
    default: "10m",
    description: "How long the command may run, without the time to pull the image",
  },
  "skein.release.wait-for": {
    type: serviceNames,
    defaultNote: "in a stack, `depends_on`",
    description: "The services that must be running before the command starts",
  },
} as const satisfies LabelTable;

const canaries = {
  "skein.canary": {
    type: countOrPercentage(1, "a number of tasks such as 1, or a percentage from 1% to 100%"),
    alias: "canary.replicas",
    description: "Number of canary tasks. A percentage is rounded up",
  },
  "skein.canary.traffic": {
    type: oneOf("auto", "0%"),
    default: "auto",
    description:
      "With `auto`, a canary task gets the same share of the traffic as each old task. With `0%`, canary tasks get no regular traffic until the promotion",
  },
  "skein.canary.preview-route": {
    type: anyText("the name of a route"),
    description: "An HTTP route that reaches only the canary tasks, such as `next` for `skein.http.next.host`",
  },
  "skein.canary.promote-after": {
    type: duration(),
    description: "How long the canary must stay healthy before Skein promotes it",
  },
  "skein.canary.max-restarts": {
    type: integer(0, 99),
    default: "0",
    description: "How many times in total the canary tasks may exit or fail their health check before the update fails",
  },
  "skein.canary.max-error-rate": {
    type: percentage("5% or 0.5%", /^(100|\d{1,2}(\.\d{1,3})?)%$/),
    default: "5%",
    defaultNote: "if `promote-after` is set",
    description:
      "The update fails if a larger share of the canary's requests fail. `100%` turns the check off, so that even a canary without traffic can be promoted",
  },
} as const satisfies LabelTable;

/** The keys are the markers of the tables in docs/reference/labels.md. */
export const serviceSections = {
  availability,
  checks,
  placement,
  volumes,
  standby,
  autoscaling,
  schedules,
  restarts,
  images,
  ports,
  backups,
  releases,
  canaries,
};

export const serviceLabels = {
  ...availability,
  ...checks,
  ...placement,
  ...volumes,
  ...standby,
  ...autoscaling,
  ...schedules,
  ...restarts,
  ...images,
  ...ports,
  ...backups,
  ...releases,
  ...canaries,
};

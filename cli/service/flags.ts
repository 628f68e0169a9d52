import {
  bytes,
  cpus,
  duration,
  type Flag,
  integer,
  list,
  parsedList,
  present,
  ratio,
  text,
  type Values,
  whole,
} from "../flag.ts";
import { shellWords } from "../text/words.ts";
import {
  parseCredentialSpec,
  parseFile,
  parseGenericResource,
  parseHost,
  parseNetwork,
  parsePreference,
  parseUlimit,
} from "./attachment.ts";
import { parsePublish } from "./publish.ts";

export const waitFlags = {
  detach: present("Exit immediately instead of waiting for the service to converge", "d"),
  quiet: present("Suppress progress output", "q"),
  timeout: duration("Maximum time to wait before exiting with code 1 (0 = no timeout) (default 10m)"),
};

const updateConfigFlags = {
  "update-parallelism": whole("Maximum number of tasks updated simultaneously (0 to update all at once) (default 1)"),
  "update-delay": duration("Delay between updates (default 0s)"),
  "update-monitor": duration("Duration after each task update to monitor for failure (default 5s)"),
  "update-failure-action": text('Action on update failure ("pause", "continue", "rollback") (default "pause")'),
  "update-max-failure-ratio": ratio("Failure rate to tolerate during an update (default 0)"),
  "update-order": text('Update order ("start-first", "stop-first") (default "stop-first")'),
  "rollback-parallelism": whole(
    "Maximum number of tasks rolled back simultaneously (0 to roll back all at once) (default 1)",
  ),
  "rollback-delay": duration("Delay between task rollbacks (default 0s)"),
  "rollback-monitor": duration("Duration after each task rollback to monitor for failure (default 5s)"),
  "rollback-failure-action": text('Action on rollback failure ("pause", "continue") (default "pause")'),
  "rollback-max-failure-ratio": ratio("Failure rate to tolerate during a rollback (default 0)"),
  "rollback-order": text('Rollback order ("start-first", "stop-first") (default "stop-first")'),
};

/** Flags that create and update share. */
const commonFlags = {
  ...waitFlags,
  ...updateConfigFlags,
  workdir: text("Working directory inside the container", "w"),
  user: text("Username or UID (format: <name|uid>[:<group|gid>])", "u"),
  hostname: text("Container hostname (supports templates)"),
  entrypoint: words("Overwrite the default ENTRYPOINT of the image"),
  init: present("Use an init inside each container to forward signals and reap processes"),
  isolation: text("Container isolation mode (Windows only)"),
  tty: present("Allocate a pseudo-TTY", "t"),
  "read-only": present("Mount the container's root filesystem as read only"),
  "stop-signal": text("Signal to stop the container"),
  "stop-grace-period": duration("Time to wait before force killing a container (default 10s)"),
  "credential-spec": {
    ...list("Credential spec for managed service account (Windows only)", { placeholder: "credential-spec" }),
    initial: undefined,
    read: (given: string) => parseCredentialSpec(given),
  } satisfies Flag<ReturnType<typeof parseCredentialSpec> | undefined>,
  "cap-add": list("Add Linux capabilities"),
  "cap-drop": list("Drop Linux capabilities"),
  "oom-score-adj": integer("Tune the host's OOM preferences (-1000 to 1000)"),
  "limit-cpu": cpus("CPU limit per task"),
  "limit-memory": bytes("Memory limit per task"),
  "limit-pids": whole("Maximum number of processes per task (0 = unlimited)"),
  "reserve-cpu": cpus("CPUs to reserve per task"),
  "reserve-memory": bytes("Memory to reserve per task"),
  replicas: whole("Number of tasks"),
  "max-concurrent": whole("Number of job tasks to run concurrently (default equal to --replicas)"),
  "replicas-max-per-node": whole("Maximum number of tasks per node (0 = unlimited)"),
  "restart-condition": text('Restart when condition is met ("none", "on-failure", "any") (default "any")'),
  "restart-delay": duration("Delay between restart attempts (default 5s)"),
  "restart-max-attempts": whole("Maximum number of restart attempts (default unlimited)"),
  "restart-window": duration("Window used to evaluate the restart policy"),
  "endpoint-mode": text('Endpoint mode ("vip", "dnsrr") (default "vip")'),
  "log-driver": text("Logging driver for the service"),
  "log-opt": list("Logging driver options (KEY=VALUE)"),
  "health-cmd": text("Command to run to check health"),
  "health-interval": duration("Time between health checks"),
  "health-timeout": duration("Maximum time to allow one health check to run"),
  "health-retries": whole("Consecutive failures needed to report unhealthy"),
  "health-start-period": duration(
    "Start period for the container to initialize before health check failures are counted",
  ),
  "health-start-interval": duration("Time between health checks during the start period"),
  "no-healthcheck": present("Disable any container-specified HEALTHCHECK"),
  "with-registry-auth": present("Send registry credentials to the nodes that pull the image"),
  "no-resolve-image": present("Do not query the registry to resolve the image digest and supported platforms"),
};

export const createFlags = {
  ...commonFlags,
  name: text("Service name (default: randomly generated)"),
  mode: text('Service mode ("replicated", "global", "replicated-job", "global-job") (default "replicated")'),
  label: list("Service labels (KEY=VALUE)", { short: "l" }),
  "container-label": list("Container labels (KEY=VALUE)"),
  env: list("Set environment variables (KEY=VALUE, or KEY to use the value from your shell)", { short: "e" }),
  "env-file": list("Read in a file of environment variables (one KEY=VALUE per line)"),
  group: list("Set supplementary user groups for the container"),
  mount: list("Attach a filesystem mount (type=volume|bind|tmpfs,source=…,target=…)", { placeholder: "mount" }),
  dns: list("Set custom DNS servers"),
  "dns-option": list("Set DNS options"),
  "dns-search": list("Set custom DNS search domains"),
  host: parsedList(parseHost, "Set custom host-to-IP mappings (HOST:IP)", { placeholder: "list" }),
  sysctl: list("Sysctl options (KEY=VALUE)"),
  ulimit: parsedList(parseUlimit, "Ulimit options (NAME=SOFT[:HARD])", { placeholder: "ulimit" }),
  constraint: list("Placement constraints, such as node.role==worker or node.labels.disk==ssd"),
  "placement-pref": parsedList(parsePreference, "Add a placement preference, such as spread=node.labels.zone", {
    placeholder: "pref",
  }),
  "generic-resource": parsedList(parseGenericResource, "User-defined resources to reserve (KIND=NUMBER or KIND=NAME)", {
    placeholder: "list",
  }),
  network: parsedList(parseNetwork, "Attach the service to a network", { placeholder: "network" }),
  publish: parsedList(parsePublish, "Publish a port on every node (PUBLISHED:TARGET)", {
    short: "p",
    placeholder: "port",
  }),
  secret: parsedList(parseFile, "Specify secrets to expose to the service (mounted in /run/secrets)", {
    placeholder: "secret",
  }),
  config: parsedList(parseFile, "Specify configs to expose to the service", { placeholder: "config" }),
};

export const updateFlags = {
  ...commonFlags,
  image: text("Service image tag"),
  args: words("Service command arguments"),
  force: present("Force an update even if no changes require it"),
  rollback: present("Roll back to the previous specification (cannot be combined with other changes)"),
  "label-add": list("Add or update a service label (KEY=VALUE)"),
  "label-rm": list("Remove a label by its key"),
  "container-label-add": list("Add or update a container label (KEY=VALUE)"),
  "container-label-rm": list("Remove a container label by its key"),
  "env-add": list("Add or update an environment variable (KEY=VALUE)"),
  "env-rm": list("Remove an environment variable"),
  "group-add": list("Add a supplementary user group to the container"),
  "group-rm": list("Remove a supplementary user group from the container"),
  "mount-add": list("Add or update a mount", { placeholder: "mount" }),
  "mount-rm": list("Remove a mount by its target path"),
  "dns-add": list("Add a DNS server"),
  "dns-rm": list("Remove a DNS server"),
  "dns-option-add": list("Add a DNS option"),
  "dns-option-rm": list("Remove a DNS option"),
  "dns-search-add": list("Add a DNS search domain"),
  "dns-search-rm": list("Remove a DNS search domain"),
  "host-add": parsedList(parseHost, "Add a custom host-to-IP mapping (HOST:IP)", { placeholder: "list" }),
  "host-rm": list("Remove a custom host-to-IP mapping (HOST or HOST:IP)"),
  "sysctl-add": list("Add or update a sysctl option (KEY=VALUE)"),
  "sysctl-rm": list("Remove a sysctl option"),
  "ulimit-add": parsedList(parseUlimit, "Add or update a ulimit option (NAME=SOFT[:HARD])", { placeholder: "ulimit" }),
  "ulimit-rm": list("Remove a ulimit option by its name"),
  "constraint-add": list("Add a placement constraint"),
  "constraint-rm": list("Remove a placement constraint"),
  "placement-pref-add": parsedList(parsePreference, "Add a placement preference", { placeholder: "pref" }),
  "placement-pref-rm": parsedList(checked(parsePreference), "Remove a placement preference", { placeholder: "pref" }),
  "generic-resource-add": parsedList(parseGenericResource, "Add or update a generic resource", {
    placeholder: "list",
  }),
  "generic-resource-rm": list("Remove a generic resource by its kind"),
  "network-add": parsedList(parseNetwork, "Add a network", { placeholder: "network" }),
  "network-rm": list("Remove a network by its name or ID"),
  "publish-add": parsedList(parsePublish, "Add or update a published port", { placeholder: "port" }),
  "publish-rm": parsedList(checked(parsePublish), "Remove a published port (TARGET or PUBLISHED:TARGET)", {
    placeholder: "port",
  }),
  "secret-add": parsedList(parseFile, "Add or update a secret", { placeholder: "secret" }),
  "secret-rm": list("Remove a secret by its name, ID or target path"),
  "config-add": parsedList(parseFile, "Add or update a config", { placeholder: "config" }),
  "config-rm": list("Remove a config by its name, ID or target path"),
};

export type CommonValues = Values<typeof commonFlags>;
export type CreateValues = Values<typeof createFlags>;
export type UpdateValues = Values<typeof updateFlags>;

/** Wraps a parser so that it validates the string but returns it unchanged. */
function checked(read: (text: string) => unknown): (text: string) => string {
  return (given) => {
    read(given);
    return given;
  };
}

function words(help: string): Flag<readonly string[] | undefined> {
  return { help, placeholder: "command", initial: undefined, read: (given) => shellWords(given) };
}

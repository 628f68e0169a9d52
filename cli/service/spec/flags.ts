import {
  parseCredentialSpec,
  parseFile,
  parseGenericResource,
  parseHost,
  parseNetwork,
  parsePreference,
  parseUlimit,
} from "../../../client/service/spec/attachment.ts";
import { parsePublish } from "../../../client/service/spec/publish.ts";
import { splitShellWords } from "../../../client/text/strings.ts";
import {
  boolFlag,
  bytesFlag,
  cpusFlag,
  durationFlag,
  type Flag,
  type FlagValues,
  floatFlag,
  intFlag,
  parsedListFlag,
  stringFlag,
  stringListFlag,
  uintFlag,
} from "../../flag.ts";

export const waitFlags = {
  detach: boolFlag("Exit immediately instead of waiting for the service to converge", "d"),
  quiet: boolFlag("Suppress progress output", "q"),
  timeout: durationFlag("Maximum time to wait before exiting with code 1 (0 = no timeout) (default 10m)"),
};

const updateConfigFlags = {
  "update-parallelism": uintFlag(
    "Maximum number of tasks updated simultaneously (0 to update all at once) (default 1)",
  ),
  "update-delay": durationFlag("Delay between updates (default 0s)"),
  "update-monitor": durationFlag("Duration after each task update to monitor for failure (default 5s)"),
  "update-failure-action": stringFlag(
    'Action on update failure ("pause", "continue", "rollback") (default "rollback")',
  ),
  "update-max-failure-ratio": floatFlag("Failure rate to tolerate during an update (default 0)"),
  "update-order": stringFlag(
    'Update order ("start-first", "stop-first") (default: start-first with a route or mesh port and no data)',
  ),
  "rollback-parallelism": uintFlag(
    "Maximum number of tasks rolled back simultaneously (0 to roll back all at once) (default 1)",
  ),
  "rollback-delay": durationFlag("Delay between task rollbacks (default 0s)"),
  "rollback-monitor": durationFlag("Duration after each task rollback to monitor for failure (default 5s)"),
  "rollback-failure-action": stringFlag('Action on rollback failure ("pause", "continue") (default "pause")'),
  "rollback-max-failure-ratio": floatFlag("Failure rate to tolerate during a rollback (default 0)"),
  "rollback-order": stringFlag('Rollback order ("start-first", "stop-first") (default: the update order)'),
};

/** The flags that are common to `service create` and `service update`. */
const commonFlags = {
  ...waitFlags,
  ...updateConfigFlags,
  workdir: stringFlag("Working directory inside the container", "w"),
  user: stringFlag("Username or UID (format: <name|uid>[:<group|gid>])", "u"),
  hostname: stringFlag("Container hostname (supports templates)"),
  entrypoint: commandFlag("Overwrite the default ENTRYPOINT of the image"),
  init: boolFlag("Use an init inside each container to forward signals and reap processes"),
  isolation: stringFlag("Container isolation mode (Windows only)"),
  tty: boolFlag("Allocate a pseudo-TTY", "t"),
  "read-only": boolFlag("Mount the container's root filesystem as read only"),
  "stop-signal": stringFlag("Signal to stop the container"),
  "stop-grace-period": durationFlag("Time to wait before force killing a container (default 10s)"),
  "credential-spec": {
    ...stringListFlag("Credential spec for managed service account (Windows only)", { placeholder: "credential-spec" }),
    initial: undefined,
    read: (input: string) => parseCredentialSpec(input),
  } satisfies Flag<ReturnType<typeof parseCredentialSpec> | undefined>,
  "cap-add": stringListFlag("Add Linux capabilities"),
  "cap-drop": stringListFlag("Drop Linux capabilities"),
  "oom-score-adj": intFlag("Tune the host's OOM preferences (-1000 to 1000)"),
  "limit-cpu": cpusFlag("CPU limit per task"),
  "limit-memory": bytesFlag("Memory limit per task"),
  "limit-pids": uintFlag("Maximum number of processes per task (0 = unlimited)"),
  "reserve-cpu": cpusFlag("CPUs to reserve per task"),
  "reserve-memory": bytesFlag("Memory to reserve per task"),
  replicas: uintFlag("Number of tasks"),
  "max-concurrent": uintFlag("Number of job tasks to run concurrently (default equal to --replicas)"),
  "replicas-max-per-node": uintFlag("Maximum number of tasks per node (0 = unlimited)"),
  "restart-condition": stringFlag('Restart when condition is met ("none", "on-failure", "any") (default "any")'),
  "restart-delay": durationFlag("Delay between restart attempts (default 5s)"),
  "restart-max-attempts": uintFlag("Maximum number of restart attempts (default unlimited)"),
  "restart-window": durationFlag("Window used to evaluate the restart policy"),
  "endpoint-mode": stringFlag('Endpoint mode ("vip", "dnsrr") (default "vip")'),
  "log-driver": stringFlag("Logging driver for the service"),
  "log-opt": stringListFlag("Logging driver options (KEY=VALUE)"),
  "health-cmd": stringFlag("Command to run to check health"),
  "health-interval": durationFlag("Time between health checks"),
  "health-timeout": durationFlag("Maximum time to allow one health check to run"),
  "health-retries": uintFlag("Consecutive failures needed to report unhealthy"),
  "health-start-period": durationFlag(
    "Start period for the container to initialize before health check failures are counted",
  ),
  "health-start-interval": durationFlag("Time between health checks during the start period"),
  "no-healthcheck": boolFlag("Disable any container-specified HEALTHCHECK"),
  "with-registry-auth": boolFlag("Send registry credentials to the nodes that pull the image"),
  "no-resolve-image": boolFlag("Do not query the registry to resolve the image digest and supported platforms"),
};

export const createFlags = {
  ...commonFlags,
  name: stringFlag("Service name (default: randomly generated)"),
  mode: stringFlag('Service mode ("replicated", "global", "replicated-job", "global-job") (default "replicated")'),
  label: stringListFlag("Service labels (KEY=VALUE)", { short: "l" }),
  "container-label": stringListFlag("Container labels (KEY=VALUE)"),
  env: stringListFlag("Set environment variables (KEY=VALUE, or KEY to use the value from your shell)", { short: "e" }),
  "env-file": stringListFlag("Read in a file of environment variables (one KEY=VALUE per line)"),
  group: stringListFlag("Set supplementary user groups for the container"),
  mount: stringListFlag("Attach a filesystem mount (type=volume|bind|tmpfs,source=…,target=…)", {
    placeholder: "mount",
  }),
  dns: stringListFlag("Set custom DNS servers"),
  "dns-option": stringListFlag("Set DNS options"),
  "dns-search": stringListFlag("Set custom DNS search domains"),
  host: parsedListFlag(parseHost, "Set custom host-to-IP mappings (HOST:IP)", { placeholder: "list" }),
  sysctl: stringListFlag("Sysctl options (KEY=VALUE)"),
  ulimit: parsedListFlag(parseUlimit, "Ulimit options (NAME=SOFT[:HARD])", { placeholder: "ulimit" }),
  constraint: stringListFlag("Placement constraints, such as node.role==worker or node.labels.disk==ssd"),
  "placement-pref": parsedListFlag(parsePreference, "Add a placement preference, such as spread=node.labels.zone", {
    placeholder: "pref",
  }),
  "generic-resource": parsedListFlag(
    parseGenericResource,
    "User-defined resources to reserve (KIND=NUMBER or KIND=NAME)",
    {
      placeholder: "list",
    },
  ),
  network: parsedListFlag(parseNetwork, "Attach the service to a network", { placeholder: "network" }),
  publish: parsedListFlag(parsePublish, "Publish a port on every node (PUBLISHED:TARGET)", {
    short: "p",
    placeholder: "port",
  }),
  secret: parsedListFlag(parseFile, "Specify secrets to expose to the service (mounted in /run/secrets)", {
    placeholder: "secret",
  }),
  config: parsedListFlag(parseFile, "Specify configs to expose to the service", { placeholder: "config" }),
};

export const updateFlags = {
  ...commonFlags,
  image: stringFlag("Service image tag"),
  args: commandFlag("Service command arguments"),
  force: boolFlag("Force an update even if no changes require it"),
  rollback: boolFlag("Roll back to the previous specification (cannot be combined with other changes)"),
  "label-add": stringListFlag("Add or update a service label (KEY=VALUE)"),
  "label-rm": stringListFlag("Remove a label by its key"),
  "container-label-add": stringListFlag("Add or update a container label (KEY=VALUE)"),
  "container-label-rm": stringListFlag("Remove a container label by its key"),
  "env-add": stringListFlag("Add or update an environment variable (KEY=VALUE)"),
  "env-rm": stringListFlag("Remove an environment variable"),
  "group-add": stringListFlag("Add a supplementary user group to the container"),
  "group-rm": stringListFlag("Remove a supplementary user group from the container"),
  "mount-add": stringListFlag("Add or update a mount", { placeholder: "mount" }),
  "mount-rm": stringListFlag("Remove a mount by its target path"),
  "dns-add": stringListFlag("Add a DNS server"),
  "dns-rm": stringListFlag("Remove a DNS server"),
  "dns-option-add": stringListFlag("Add a DNS option"),
  "dns-option-rm": stringListFlag("Remove a DNS option"),
  "dns-search-add": stringListFlag("Add a DNS search domain"),
  "dns-search-rm": stringListFlag("Remove a DNS search domain"),
  "host-add": parsedListFlag(parseHost, "Add a custom host-to-IP mapping (HOST:IP)", { placeholder: "list" }),
  "host-rm": stringListFlag("Remove a custom host-to-IP mapping (HOST or HOST:IP)"),
  "sysctl-add": stringListFlag("Add or update a sysctl option (KEY=VALUE)"),
  "sysctl-rm": stringListFlag("Remove a sysctl option"),
  "ulimit-add": parsedListFlag(parseUlimit, "Add or update a ulimit option (NAME=SOFT[:HARD])", {
    placeholder: "ulimit",
  }),
  "ulimit-rm": stringListFlag("Remove a ulimit option by its name"),
  "constraint-add": stringListFlag("Add a placement constraint"),
  "constraint-rm": stringListFlag("Remove a placement constraint"),
  "placement-pref-add": parsedListFlag(parsePreference, "Add a placement preference", { placeholder: "pref" }),
  "placement-pref-rm": parsedListFlag(createValidator(parsePreference), "Remove a placement preference", {
    placeholder: "pref",
  }),
  "generic-resource-add": parsedListFlag(parseGenericResource, "Add or update a generic resource", {
    placeholder: "list",
  }),
  "generic-resource-rm": stringListFlag("Remove a generic resource by its kind"),
  "network-add": parsedListFlag(parseNetwork, "Add a network", { placeholder: "network" }),
  "network-rm": stringListFlag("Remove a network by its name or ID"),
  "publish-add": parsedListFlag(parsePublish, "Add or update a published port", { placeholder: "port" }),
  "publish-rm": parsedListFlag(createValidator(parsePublish), "Remove a published port (TARGET or PUBLISHED:TARGET)", {
    placeholder: "port",
  }),
  "secret-add": parsedListFlag(parseFile, "Add or update a secret", { placeholder: "secret" }),
  "secret-rm": stringListFlag("Remove a secret by its name, ID or target path"),
  "config-add": parsedListFlag(parseFile, "Add or update a config", { placeholder: "config" }),
  "config-rm": stringListFlag("Remove a config by its name, ID or target path"),
};

export type CommonValues = FlagValues<typeof commonFlags>;
export type CreateValues = FlagValues<typeof createFlags>;
export type UpdateValues = FlagValues<typeof updateFlags>;

/** Wraps a parser so that it validates the string but returns it unchanged. */
function createValidator(read: (text: string) => unknown): (text: string) => string {
  return (input) => {
    read(input);
    return input;
  };
}

function commandFlag(help: string): Flag<readonly string[] | undefined> {
  return { help, placeholder: "command", initial: undefined, read: (input) => splitShellWords(input) };
}

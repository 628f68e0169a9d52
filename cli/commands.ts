import type { Command } from "./command.ts";

export interface CommandEntry {
  readonly summary: string;
  readonly aliases?: readonly string[];
  /** Loads the command lazily, so that `skein version` does not load the compose code. */
  readonly load: () => Promise<Command>;
}

export interface CommandGroup {
  readonly summary: string;
  readonly commands: Readonly<Record<string, CommandEntry | CommandGroup>>;
}

/** All commands and command groups, by name. */
export const commands: Readonly<Record<string, CommandEntry | CommandGroup>> = {
  swarm: {
    summary: "Manage the swarm",
    commands: {
      init: entry("Initialize a swarm", async () => (await import("./swarm/init.ts")).init),
      join: entry("Join a swarm as a worker or manager", async () => (await import("./swarm/join.ts")).join),
      "join-token": entry(
        "Display or rotate join tokens",
        async () => (await import("./swarm/join-token.ts")).joinToken,
      ),
      update: entry("Update the swarm settings", async () => (await import("./swarm/update.ts")).update),
      ca: entry("Display or rotate the root CA", async () => (await import("./swarm/ca.ts")).ca),
      unlock: entry("Unlock a manager after a restart", async () => (await import("./swarm/unlock.ts")).unlock),
      "unlock-key": entry(
        "Display or rotate the unlock key",
        async () => (await import("./swarm/unlock-key.ts")).unlockKey,
      ),
      backup: entry(
        "Create an encrypted backup of the cluster state",
        async () => (await import("./swarm/backup.ts")).backup,
      ),
      restore: entry(
        "Restore a swarm from a backup, with this node as its only manager",
        async () => (await import("./swarm/restore.ts")).restore,
      ),
      failover: entry(
        "Make this manager the leader after the other server has failed",
        async () => (await import("./swarm/failover.ts")).failover,
      ),
      reconnect: entry(
        "Reconnect this node after an address has changed",
        async () => (await import("./swarm/reconnect.ts")).reconnect,
      ),
      resume: entry(
        "Confirm a restore, and resume scheduled jobs, backups and certificate orders",
        async () => (await import("./swarm/resume.ts")).resume,
      ),
      leave: entry("Leave the swarm", async () => (await import("./swarm/leave.ts")).leave),
    },
  },
  node: {
    summary: "Manage nodes",
    commands: {
      ls: entry("List nodes in the swarm", async () => (await import("./node/list.ts")).list, ["list"]),
      ps: entry("List tasks running on one or more nodes", async () => (await import("./node/tasks.ts")).tasks),
      logs: entry("Fetch the log of a node's skeind", async () => (await import("./node/logs.ts")).logs),
      inspect: entry(
        "Display detailed information on one or more nodes",
        async () => (await import("./node/inspect.ts")).inspect,
      ),
      failover: entry(
        "Switch all services of a node to their standby copies",
        async () => (await import("./service/commands/failover.ts")).nodeFailover,
      ),
      outage: entry("Simulate the failure of a node", async () => (await import("./node/outage.ts")).outage),
      update: entry(
        "Update a node's availability, role or labels",
        async () => (await import("./node/update.ts")).update,
      ),
      promote: entry("Promote one or more nodes to manager", async () => (await import("./node/role.ts")).promote),
      demote: entry("Demote one or more managers to worker", async () => (await import("./node/role.ts")).demote),
      rm: entry("Remove one or more nodes from the swarm", async () => (await import("./node/remove.ts")).remove, [
        "remove",
      ]),
    },
  },
  service: {
    summary: "Manage services",
    commands: {
      create: entry("Create a new service", async () => (await import("./service/commands/create.ts")).create),
      ls: entry("List services", async () => (await import("./service/commands/list.ts")).list, ["list"]),
      ps: entry(
        "List the tasks of one or more services",
        async () => (await import("./service/commands/tasks.ts")).tasks,
      ),
      explain: entry(
        "Explain which nodes can run a service's next task",
        async () => (await import("./service/commands/explain.ts")).explain,
      ),
      inspect: entry(
        "Display detailed information on one or more services",
        async () => (await import("./service/commands/inspect.ts")).inspect,
      ),
      update: entry(
        "Update a service with a rolling update",
        async () => (await import("./service/commands/update.ts")).update,
      ),
      scale: entry(
        "Scale one or more replicated services",
        async () => (await import("./service/commands/scale.ts")).scale,
      ),
      stop: entry(
        "Stop one or more services without removing them",
        async () => (await import("./service/commands/stop.ts")).stop,
      ),
      start: entry(
        "Start one or more stopped services",
        async () => (await import("./service/commands/stop.ts")).start,
      ),
      restart: entry(
        "Perform a rolling restart of one or more services",
        async () => (await import("./service/commands/stop.ts")).restart,
      ),
      promote: entry(
        "Continue a canary or blue-green update",
        async () => (await import("./service/commands/promote.ts")).promote,
      ),
      dismiss: entry(
        "Dismiss the warning about an automatic rollback",
        async () => (await import("./service/commands/dismiss.ts")).dismiss,
      ),
      failover: entry(
        "Switch a service to its standby copy",
        async () => (await import("./service/commands/failover.ts")).failover,
      ),
      move: entry(
        "Move a service and its volumes to another node",
        async () => (await import("./service/commands/move.ts")).move,
      ),
      rebalance: entry(
        "Rebalance tasks across nodes",
        async () => (await import("./service/commands/rebalance.ts")).rebalance,
      ),
      recover: entry(
        "Recover a service from a backup after its node has failed",
        async () => (await import("./backup/restore.ts")).recover,
      ),
      history: entry(
        "List the revisions of a service",
        async () => (await import("./service/commands/history.ts")).history,
      ),
      rollback: entry(
        "Roll back a service to an earlier revision",
        async () => (await import("./service/commands/rollback.ts")).rollback,
      ),
      logs: entry("Fetch the logs of a service or task", async () => (await import("./service/commands/logs.ts")).logs),
      run: entry(
        "Run a one-off command in a new container of a service",
        async () => (await import("./service/run/command.ts")).run,
      ),
      runs: entry("List the runs of a scheduled job", async () => (await import("./service/commands/runs.ts")).runs),
      rm: entry("Remove one or more services", async () => (await import("./service/commands/remove.ts")).remove, [
        "remove",
      ]),
    },
  },
  stack: {
    summary: "Manage stacks",
    commands: {
      deploy: entry(
        "Deploy a new stack or update an existing stack",
        async () => (await import("./stack/deploy.ts")).deploy,
        ["up"],
      ),
      export: entry(
        "Export a running stack as a Compose file",
        async () => (await import("./stack/export.ts")).exportStack,
      ),
      config: entry(
        "Print the merged and interpolated Compose file",
        async () => (await import("./stack/config.ts")).config,
      ),
      schema: entry("Print the JSON Schema of x-skein", async () => (await import("./stack/schema.ts")).schema),
      history: entry("List the revisions of a stack", async () => (await import("./stack/history.ts")).history),
      rollback: entry(
        "Restore an earlier revision of a stack",
        async () => (await import("./stack/rollback.ts")).rollback,
      ),
      ls: entry("List stacks", async () => (await import("./stack/list.ts")).list, ["list"]),
      ps: entry("List the tasks in a stack", async () => (await import("./stack/tasks.ts")).tasks),
      logs: entry("Fetch the logs of a stack", async () => (await import("./stack/logs.ts")).logs),
      services: entry("List the services in a stack", async () => (await import("./stack/services.ts")).services),
      stop: entry(
        "Stop the services of a stack without removing them",
        async () => (await import("./stack/actions.ts")).stop,
      ),
      start: entry("Start the stopped services of a stack", async () => (await import("./stack/actions.ts")).start),
      restart: entry(
        "Perform a rolling restart of the services of a stack",
        async () => (await import("./stack/actions.ts")).restart,
      ),
      rm: entry("Remove one or more stacks", async () => (await import("./stack/remove.ts")).remove, [
        "down",
        "remove",
      ]),
    },
  },
  image: {
    summary: "Manage images in the cluster",
    commands: {
      push: entry("Copy a local image into the cluster", async () => (await import("./image/push.ts")).push),
      ls: entry("List the images in the cluster", async () => (await import("./image/list.ts")).list, ["list"]),
      rm: entry("Remove one or more images from the cluster", async () => (await import("./image/remove.ts")).remove, [
        "remove",
      ]),
    },
  },
  network: {
    summary: "Manage networks",
    commands: {
      create: entry("Create a network", async () => (await import("./network/create.ts")).create),
      ls: entry("List networks", async () => (await import("./network/list.ts")).list, ["list"]),
      inspect: entry(
        "Display detailed information on one or more networks",
        async () => (await import("./network/inspect.ts")).inspect,
      ),
      rm: entry("Remove one or more networks", async () => (await import("./network/remove.ts")).remove, ["remove"]),
    },
  },
  volume: {
    summary: "Manage volumes across nodes",
    commands: {
      ls: entry("List volumes on all nodes", async () => (await import("./volume/list.ts")).list, ["list"]),
      inspect: entry(
        "Display detailed information on one or more volumes",
        async () => (await import("./volume/inspect.ts")).inspect,
      ),
      use: entry(
        "Select which node's copy of a volume to use",
        async () => (await import("./volume/select-copy.ts")).use,
      ),
      export: entry(
        "Export a node's copy of a volume as a tar archive",
        async () => (await import("./volume/export.ts")).exportVolume,
      ),
      import: entry(
        "Import a directory or a tar archive into a volume",
        async () => (await import("./volume/import.ts")).importVolume,
      ),
      forget: entry("Abandon a node's copy of a volume", async () => (await import("./volume/select-copy.ts")).forget),
      reset: entry(
        "Restart one member of a replicated database with an empty volume",
        async () => (await import("./volume/reset.ts")).reset,
      ),
      revert: entry(
        "Return to the data from before a restore or failover",
        async () => (await import("./volume/revert.ts")).revert,
      ),
      rm: entry("Remove a node's unused copy of a volume", async () => (await import("./volume/remove.ts")).remove, [
        "remove",
      ]),
    },
  },
  backup: {
    summary: "Back up and restore volumes",
    commands: {
      target: {
        summary: "Manage backup targets",
        commands: {
          add: entry("Add a backup target", async () => (await import("./backup/target.ts")).add),
          ls: entry("List backup targets", async () => (await import("./backup/target.ts")).list, ["list"]),
          update: entry("Update a backup target", async () => (await import("./backup/target.ts")).update),
          rm: entry("Remove one or more backup targets", async () => (await import("./backup/target.ts")).remove, [
            "remove",
          ]),
        },
      },
      ls: entry("List backups", async () => (await import("./backup/list.ts")).list, ["list"]),
      run: entry(
        "Back up a service, a stack or the cluster state now",
        async () => (await import("./backup/run.ts")).run,
      ),
      restore: entry(
        "Restore a service's volumes from a backup",
        async () => (await import("./backup/restore.ts")).restore,
      ),
      export: entry(
        "Write a file, a directory or the dump from a backup to standard output",
        async () => (await import("./backup/export.ts")).exportBackup,
      ),
      verify: entry(
        "Test a backup by restoring it into scratch volumes",
        async () => (await import("./backup/run.ts")).verify,
      ),
      runs: entry(
        "List recent backup, restore and verification runs",
        async () => (await import("./backup/list.ts")).runs,
      ),
      prune: entry("Remove expired backups now", async () => (await import("./backup/prune.ts")).prune),
      cancel: entry("Cancel one or more backup runs", async () => (await import("./backup/run.ts")).cancel),
      password: entry(
        "Print the restic password of a repository",
        async () => (await import("./backup/password.ts")).password,
      ),
    },
  },
  secret: secretConfigGroup("secret", "Manage secrets"),
  config: secretConfigGroup("config", "Manage configs"),
  machine: {
    summary: "Set up and maintain servers over SSH",
    commands: {
      init: entry(
        "Create a cluster on one or more servers",
        async () => (await import("./machine/join-commands.ts")).init,
      ),
      add: entry(
        "Add one or more servers to the cluster",
        async () => (await import("./machine/join-commands.ts")).add,
      ),
      upgrade: entry(
        "Upgrade Skein on all nodes, one node at a time",
        async () => (await import("./machine/maintenance-commands.ts")).upgrade,
      ),
      reboot: entry(
        "Drain and reboot nodes, one node at a time",
        async () => (await import("./machine/maintenance-commands.ts")).reboot,
      ),
      rm: entry(
        "Drain nodes and remove them from the cluster",
        async () => (await import("./machine/maintenance-commands.ts")).remove,
        ["remove"],
      ),
    },
  },
  doctor: entry("Diagnose network problems between nodes", async () => (await import("./doctor.ts")).doctor),
  login: entry("Sign in to a swarm with OpenID Connect", async () => (await import("./login/login.ts")).login),
  logout: entry("End the session of 'skein login'", async () => (await import("./login/login.ts")).logout),
  audit: entry("Show the audit log", async () => (await import("./audit.ts")).audit),
  access: {
    summary: "Manage remote access and permissions",
    commands: {
      grant: entry("Grant a user remote access to the swarm", async () => (await import("./access/grant.ts")).grant),
      ls: entry("List access grants", async () => (await import("./access/list.ts")).list, ["list"]),
      oidc: entry("Set or show the OpenID Connect provider", async () => (await import("./access/oidc.ts")).oidc),
      revoke: entry("Revoke access from one or more users", async () => (await import("./access/revoke.ts")).revoke, [
        "rm",
        "remove",
      ]),
      whoami: entry("Show the current user and permissions", async () => (await import("./access/whoami.ts")).whoami),
    },
  },
  route: {
    summary: "Inspect HTTP routes",
    commands: {
      inspect: entry("Show how the proxy handles a URL", async () => (await import("./route/inspect.ts")).inspect),
      logs: entry("Fetch the access log of a service's routes", async () => (await import("./route/logs.ts")).logs),
      ls: entry("List HTTP routes", async () => (await import("./route/list.ts")).list, ["list"]),
    },
  },
  ingress: {
    summary: "Manage the HTTPS ingress",
    commands: {
      ca: entry("Print the certificate of the internal CA", async () => (await import("./ingress/ca.ts")).ca),
      inspect: entry("Display the ingress settings", async () => (await import("./ingress/inspect.ts")).inspect),
      update: entry("Update the ingress settings", async () => (await import("./ingress/update.ts")).update),
    },
  },
  alert: {
    summary: "Manage alert webhooks",
    commands: {
      add: entry("Add an alert webhook", async () => (await import("./alert/add.ts")).add),
      ls: entry("List alert webhooks", async () => (await import("./alert/list.ts")).list, ["list"]),
      rm: entry("Remove one or more alert webhooks", async () => (await import("./alert/remove.ts")).remove, [
        "remove",
      ]),
      test: entry("Send a test message to alert webhooks", async () => (await import("./alert/send-test.ts")).sendTest),
    },
  },
  context: {
    summary: "Manage contexts",
    commands: {
      create: entry(
        "Create a context that connects to managers over SSH",
        async () => (await import("./context/commands.ts")).create,
      ),
      ls: entry("List contexts", async () => (await import("./context/commands.ts")).list, ["list"]),
      update: entry(
        "Replace the managers of an SSH context",
        async () => (await import("./context/commands.ts")).update,
      ),
      use: entry("Set the current context", async () => (await import("./context/commands.ts")).use),
      rm: entry("Remove one or more contexts", async () => (await import("./context/commands.ts")).remove, ["remove"]),
    },
  },
  system: {
    summary: "Connect other tools to the daemon",
    commands: {
      "dial-stdio": entry(
        "Connect stdin and stdout to the daemon",
        async () => (await import("./system/dial-stdio.ts")).dialStdio,
      ),
    },
  },
  "port-forward": entry(
    "Forward local ports to a service",
    async () => (await import("./port-forward/command.ts")).portForward,
  ),
  takeover: {
    summary: "Move a Docker Swarm to Skein",
    commands: {
      back: entry("Return the services to Docker Swarm", async () => (await import("./takeover/commands.ts")).back),
      finish: entry(
        "Remove Docker Swarm after a takeover",
        async () => (await import("./takeover/commands.ts")).finish,
      ),
      plan: entry(
        "Check whether a Docker Swarm can move to Skein",
        async () => (await import("./takeover/commands.ts")).plan,
      ),
      start: entry("Move a Docker Swarm to Skein", async () => (await import("./takeover/commands.ts")).start),
    },
  },
  exec: entry("Run a command in a running task of a service", async () => (await import("./exec/command.ts")).exec),
  logs: entry("Fetch the logs of a service, task or stack", async () => (await import("./logs.ts")).logs),
  top: entry("Display the resource usage of tasks and disks", async () => (await import("./top.ts")).top),
  dashboard: entry("Open the web dashboard in a browser", async () => (await import("./dashboard.ts")).dashboard),
  info: entry("Display information about this node", async () => (await import("./system/info.ts")).info),
  completion: entry(
    "Print a shell completion script",
    async () => (await import("./completion/command.ts")).completion,
  ),
  version: entry("Show the client and daemon versions", async () => (await import("./system/version.ts")).version),
};

/** The hidden command that the completion scripts run. */
export const completeCommand = "__complete";

/** Finds a command or group by its name or an alias. */
export function findByWord(known: CommandGroup["commands"], word: string): CommandEntry | CommandGroup | undefined {
  if (Object.hasOwn(known, word)) return known[word];
  return Object.values(known).find((found) => !isGroup(found) && found.aliases?.includes(word));
}

export function isGroup(found: CommandEntry | CommandGroup): found is CommandGroup {
  return "commands" in found;
}

/**
 * Returns the path of every command and command group, such as ["backup", "target"]. A group is listed before its
 * commands.
 */
export function listCommands(
  known = commands,
): readonly { readonly words: readonly string[]; readonly isGroup: boolean }[] {
  return Object.entries(known).flatMap(([word, found]) => [
    { words: [word], isGroup: isGroup(found) },
    ...(isGroup(found) ? listCommands(found.commands) : []).map((inner) => ({
      ...inner,
      words: [word, ...inner.words],
    })),
  ]);
}

function entry(summary: string, load: () => Promise<Command>, aliases: readonly string[] = []): CommandEntry {
  return { summary, load, aliases };
}

function secretConfigGroup(kind: "secret" | "config", summary: string): CommandGroup {
  const loadCommand = async (name: "create" | "list" | "inspect" | "remove" | "rotate") =>
    (await import("./secret-config/commands.ts")).secretConfigCommands[kind][name];
  return {
    summary,
    commands: {
      create: entry(`Create a ${kind} from a file or stdin`, () => loadCommand("create")),
      ls: entry(`List ${kind}s`, () => loadCommand("list"), ["list"]),
      inspect: entry(`Display detailed information on one or more ${kind}s`, () => loadCommand("inspect")),
      rm: entry(`Remove one or more ${kind}s`, () => loadCommand("remove"), ["remove"]),
      rotate: entry(`Replace the content of a ${kind} and update its services`, () => loadCommand("rotate")),
      ...(kind === "secret" && {
        restore: entry(
          "Restore one or more removed secrets",
          async () => (await import("./secret-config/restore.ts")).restore,
        ),
      }),
    },
  };
}

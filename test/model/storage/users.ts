import { pinStoredImage } from "../../../manager/api/image/pin.ts";
import { VisibleView } from "../../../manager/authz/rbac/visible-view.ts";
import { findRestoreNode } from "../../../manager/features/backups/restore-plan.ts";
import { isSourceLost, requireFailoverCopy } from "../../../manager/features/standby/replica.ts";
import type { TestLeader } from "../../../manager/plan/scenario/leader.ts";
import { serviceSpec } from "../../../manager/plan/scenario/spec.ts";
import { isUnfinished } from "../../../model/backup/run.ts";
import { findBackups } from "../../../model/backup/stored-backup.ts";
import type { Caller } from "../../../model/cluster/access.ts";
import type { Command } from "../../../model/cluster/command.ts";
import type { View } from "../../../model/cluster/view.ts";
import { mediaTypes } from "../../../model/image/image.ts";
import { resolveStoredTag } from "../../../model/image/lookup.ts";
import { validateServiceSpec } from "../../../model/parse/service-check.ts";
import { getRequestedService, getServingService } from "../../../model/release/hold.ts";
import type { Service } from "../../../model/service/service.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import { SkeinError } from "../../../model/shared/error.ts";
import { asId } from "../../../model/shared/id.ts";
import { listStandbyCopies } from "../../../model/volume/standby.ts";
import { findMove } from "../../../model/volume/switch.ts";
import type { SimulatedTarget } from "./simulated-node.ts";

const deployer: Caller = { name: "ci", role: "deploy", stacks: ["shop"] };

/** The first digit of a pushed image's digest shows who pushed it. */
export const deployerDigestPrefix = "sha256:c";

interface Request {
  readonly user: string;
  readonly verb: string;
  readonly name: string;
  readonly options: readonly string[];
}

/**
 * Turns lines such as `ci backup shop_db` into the commands that the API would submit. Every command, label and image
 * carries the name of its author, so that the invariants can tell whose code runs without asking the permission checks.
 */
export class Users {
  /** The user who requested each backup run and each move. */
  readonly requesters = new Map<string, string>();
  readonly #world: TestLeader;
  readonly #target: SimulatedTarget;
  #pushes = 0;

  constructor(world: TestLeader, target: SimulatedTarget) {
    this.#world = world;
    this.#target = target;
  }

  /** Submits the request. A rejection is a valid outcome. */
  request(line: string): void {
    const [user = "", verb = "", name = "", ...options] = line.split(" ");
    try {
      for (const command of this.#listCommands({ user, verb, name, options })) this.#submit(user, command);
    } catch (error) {
      if (!(error instanceof SkeinError)) throw error;
    }
  }

  #submit(user: string, command: Command): void {
    const [result] = this.#world.turn([{ ...command, ...(user === deployer.name && { caller: deployer }) }]).results;
    if (result instanceof SkeinError) throw result;
    // A backup saves what the service mounts when it starts. If an admin has changed that, the admin chose the data.
    if (user !== deployer.name && ("spec" in command || "revision" in command || command.kind === "promoteService"))
      for (const run of this.#world.state.backupRuns()) if (run.kind === "backup") this.requesters.delete(run.id);
    const ids = command.kind === "moveService" ? findMove(this.#world.state, command.id)?.id : result?.id;
    for (const id of ids?.split(",") ?? []) this.requesters.set(id, user);
  }

  #listCommands(request: Request): readonly Command[] {
    const { verb, name, options } = request;
    const service = this.#world.state.serviceByName(name);
    if (verb === "push") return this.#push(request);
    if (verb === "create" || (verb === "deploy" && service === undefined))
      return [{ kind: "createService", ...this.#pin(request, this.#compose(request), undefined) }];
    if (service === undefined) return [];
    const { id, meta, spec } = getRequestedService(service);
    const update = { kind: "updateService", id, version: meta.version, registryAuthFrom: "spec" } as const;
    const [first] = options;
    switch (verb) {
      case "deploy":
        return [{ ...update, rollback: false, ...this.#pin(request, this.#compose(request), service) }];
      case "update":
        return [{ ...update, rollback: false, ...this.#pin(request, this.#applyOptions(request, spec), service) }];
      case "rollback":
        return [first ? { kind: "rollBackService", id, revision: Number(first) } : { ...update, spec, rollback: true }];
      case "promote":
        return [{ kind: "promoteService", id, force: first === "force" }];
      case "stop":
      case "start":
        return [{ kind: "stopService", id, stopped: verb === "stop" }];
      case "restart":
        return [{ kind: "restartService", id }];
      case "run": {
        // No simulated client attaches, so a task that is not detached waits until its lease expires.
        const run = { Args: ["console", request.user], Detach: first !== "attached" };
        return [{ kind: "createRun", id, user: request.user, request: run }];
      }
      case "rm":
        return [{ kind: "removeService", id }];
      default:
        return this.#listDataCommands(request, service);
    }
  }

  #listDataCommands({ verb, name, options }: Request, service: Service): readonly Command[] {
    const { state } = this.#world;
    const { id } = service;
    const [slot, nodeId] = [Number(options[0]), asId<"node">(options[1] ?? "")];
    if (verb === "move") return [{ kind: "moveService", id, slot, nodeId }];
    if (verb === "failover") {
      const { source, standby } = requireFailoverCopy(state, service, slot);
      if (isSourceLost(state, source)) return [{ kind: "startFailover", id, slot, standbyId: standby.id }];
      return [{ kind: "moveService", id, slot, nodeId: standby.to }];
    }
    if (verb === "select") {
      const oldest = listStandbyCopies(state).at(-1);
      return oldest === undefined
        ? []
        : [{ kind: "startFailover", id, slot, standbyId: oldest.id, replacesData: true }];
    }
    if (verb === "backup") return [{ kind: "backUpService", id }];
    if (verb === "cancel") {
      const run = [...state.backupRuns()].find((other) => other.service?.id === id && isUnfinished(other));
      return [run === undefined ? { kind: "cancelMove", id } : { kind: "cancelBackupRun", id: run.id }];
    }
    const backup = findBackups(this.#target.snapshots, name).find((stored) => stored.slot === slot);
    if (backup === undefined) return [];
    const restore = { id, target: "offsite", slot, backup };
    if (verb === "verify") return [{ kind: "verifyBackup", id, target: "offsite", backups: [backup] }];
    if (verb === "recover") return [{ kind: "recoverService", ...restore, nodeId }];
    const dataNodeId = findRestoreNode(state, { service: getServingService(service), slot });
    return [{ kind: "restoreService", ...restore, nodeId: dataNodeId ?? nodeId }];
  }

  /** Pushes a new image with the tag app:1. */
  #push({ user, name }: Request): readonly Command[] {
    this.#pushes += 1;
    const isDeployer = user === deployer.name;
    const digest = `${isDeployer ? deployerDigestPrefix : "sha256:a"}${`${this.#pushes}`.padStart(63, "0")}`;
    const content = { mediaType: mediaTypes.manifest, blobs: [], platforms: [] };
    const image = { stack: getStack(name), digest };
    return [
      { kind: "stageImage", ...image, content, seeds: [], ...(isDeployer && { isUnprivileged: true }) },
      { kind: "tagImage", ...image, name: "app:1" },
    ];
  }

  #pin({ user }: Request, spec: ServiceSpec, service: Service | undefined) {
    const { state } = this.#world;
    const view: View = user === deployer.name ? new VisibleView(deployer, state) : state;
    validateServiceSpec(spec);
    return pinStoredImage(view, spec, service && getRequestedService(service));
  }

  /** Returns a spec as `stack deploy` sends it, which keeps nothing of the service's current spec. */
  #compose(request: Request): ServiceSpec {
    const { user, name } = request;
    const labels = [`com.docker.stack.namespace=${getStack(name)}`, "com.docker.stack.image=app", `dir=${user}`];
    const spec = serviceSpec(name, [...labels.map((label) => `label=${label}`), `env=AUTHOR=${user}`]);
    return this.#applyOptions(request, {
      ...spec,
      TaskTemplate: { ...spec.TaskTemplate, Networks: [{ Target: "shared" }] },
    });
  }

  /** Applies the options of the planner's scenarios, and the options that `#expand` adds. */
  #applyOptions(request: Request, before: ServiceSpec): ServiceSpec {
    const { name, options } = request;
    const spec = serviceSpec(
      name,
      options.flatMap((option) => this.#expand(request, option)),
      before,
    );
    const Source = options.find((option) => option.startsWith("bind="))?.slice("bind=".length);
    if (Source === undefined) return spec;
    const { ContainerSpec } = spec.TaskTemplate;
    const Mounts = [
      ...(ContainerSpec.Mounts ?? []),
      { Type: "bind", Source, Target: "/host", ReadOnly: true } as const,
    ];
    return { ...spec, TaskTemplate: { ...spec.TaskTemplate, ContainerSpec: { ...ContainerSpec, Mounts } } };
  }

  #expand({ user, name }: Request, option: string): readonly string[] {
    const { state } = this.#world;
    const [key, value] = option.split("=");
    if (key === "bind") return [];
    if (key === "dir") return [`label=dir=${user}`];
    if (key === "release") return [`skein.release.command=${value} ${user}`];
    if (key === "check") return [`skein.backup.verify-command=check ${user}`];
    if (key === "dump") return [`skein.backup.command=dump ${user}`, `skein.backup.restore-command=load ${user}`];
    if (option === "image=digest") {
      const image = resolveStoredTag(state, getStack(name), "app:1");
      return image === undefined ? [] : [`image=app@${image.id}`];
    }
    if (option !== "image=current") return [option];
    // `service update` without --image sends the reference that the service has.
    const service = state.serviceByName(name);
    return service === undefined ? [] : [`image=${getRequestedService(service).spec.TaskTemplate.ContainerSpec.Image}`];
  }
}

/** Returns the stack of a service, a volume, or a host path such as /srv/shop_data. */
export function getStack(name: string): string {
  return name.replace(/^\/.*\//, "").split("_", 1)[0] ?? "";
}

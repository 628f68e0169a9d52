import type { Instant } from "../../base/clock.ts";
import type { Problem } from "../../model/api/live.ts";
import type { Explanation, Service as ServiceResponse } from "../../model/api/responses.ts";
import type { SuspendedWork } from "../../model/cluster/backup.ts";
import type { Command } from "../../model/cluster/command.ts";
import type { TableName, View } from "../../model/cluster/view.ts";
import type { ChannelAuthorizer } from "../../model/node/channel.ts";
import type { Node } from "../../model/node/node.ts";
import { getRequestedService } from "../../model/release/hold.ts";
import type { ConfiguredService, Service } from "../../model/service/service.ts";
import type { ServiceSpec } from "../../model/service/spec.ts";
import { invalid } from "../../model/shared/error.ts";
import type { NodeId, ServiceId } from "../../model/shared/id.ts";
import type { ManagerBackend, NodeBackend } from "../api/backend.ts";
import type { ClusterRoute } from "../api/call.ts";
import type { DoctorPort } from "../api/doctor/run.ts";
import type { LocalRoute } from "../api/local-route.ts";
import type { FeatureAssignments } from "../assign/feature-assignments.ts";
import type { CommandTable } from "../control/commands/definition.ts";
import type { Context } from "../control/context.ts";
import type { Controller, LeaderPort } from "../io/controller/controller.ts";
import type { ManagerMonitor, MonitorPort } from "../io/monitor.ts";
import type { OutageHooks } from "../plan/outage.ts";
import type { Draft } from "../store/draft.ts";
import type { IndexedView } from "../store/reads.ts";

/**
 * The part of a feature that every node loads, because every node serves the API. Keep its imports small. Each feature
 * exports this object from `NAME/feature.ts`.
 */
export interface Feature {
  /** Imports the part that only managers need, if there is such a part. */
  readonly loadManager?: () => Promise<{ readonly managerFeature: ManagerFeature }>;
  /** Routes that submit no command. The route of a command is part of its definition. */
  readonly createRoutes?: () => readonly ClusterRoute[];
  readonly createLocalRoutes?: () => readonly LocalRoute[];
  /** Returns warnings for the response to a request that creates or updates a service. */
  readonly getSpecWarnings?: (spec: ServiceSpec) => readonly string[];
  /** Returns additional fields for `docker service inspect`, or undefined if the service does not use the feature. */
  readonly inspect?: (service: Service) => Partial<ServiceResponse> | undefined;
  /** Returns additional fields for `skein service explain`. */
  readonly explain?: (view: View, service: Service, now: Instant) => Partial<Explanation>;
  /** Returns a warning for the clients that wait for the service's rollout. */
  readonly findRolloutWarning?: (view: View, service: ConfiguredService) => string | undefined;
  /** Problems appear in the dashboard, and are sent as alerts. */
  readonly findServiceProblems?: (view: View, service: Service, now: Instant) => readonly Problem[];
  /** Returns the slots whose outage `findServiceProblems` reports, so that one failure causes only one alert. */
  readonly listReportedSlots?: (view: View, service: Service) => readonly number[];
  /** Extends the warning about an automatic rollback, so that one failure causes only one alert. */
  readonly amendRollbackProblem?: (problem: Problem, service: Service) => Problem;
  /** The dashboard page that repairs the feature's problems. */
  readonly problemTopic?: Problem["topic"];
  /** Tables that affect service problems, although their rows have no `serviceId`. */
  readonly problemTables?: readonly TableName[];
  readonly findClusterProblems?: (view: View, now: Instant) => readonly Problem[];
  readonly findNotices?: (view: View, now: Instant) => readonly Notice[];
  /** Imports the function that renders the leader's metrics in the Prometheus text format. */
  readonly loadMetrics?: () => Promise<{
    readonly renderMetrics: (manager: ManagerBackend, shouldQueryNodes: boolean) => string | Promise<string>;
  }>;
}

/** The part of a feature that only managers load. Each feature exports this object from `NAME/manager.ts`. */
export interface ManagerFeature extends Pick<Feature, "getSpecWarnings">, OutageHooks {
  readonly commands: Partial<CommandTable<Command>>;
  /** Called once in each leader's term. */
  readonly createControllers?: (port: FeaturePort) => readonly Controller[];
  /** Checks a resolved spec against the cluster state before the spec is stored. Throws, or returns warnings. */
  readonly checkService?: (draft: Draft, spec: ServiceSpec, check: ServiceCheck) => readonly string[];
  /** Called after an update, but not a rollback, has stored a spec that replaces the tasks, and when a paused update continues. */
  readonly onServiceUpdate?: (draft: Draft, before: ConfiguredService, context: Context) => void;
  /** Returns the warnings of `checkService` that come from measurements. A stack revision reports them as notes. */
  readonly listMeasuredCosts?: (view: View, spec: ServiceSpec, id: ServiceId, now: Instant) => readonly string[];
  /** Returns the warnings of `checkService` that need no attention. A stack revision reports them as notes. */
  readonly listSpecNotes?: (view: View, spec: ServiceSpec) => readonly string[];
  /** Throws if the node must not be removed without `--force`. */
  readonly checkNodeRemoval?: (view: View, id: NodeId) => void;
  /** Discards the work that was in progress in an older state, after `swarm restore` or `--force-new-cluster`. */
  readonly onClusterRestore?: (draft: Draft, now: Instant) => void;
  /** Returns the work that a restored cluster must suspend, because the original cluster may still be running. */
  readonly findWorkToSuspend?: (view: View) => SuspendedWork | undefined;
  /** Adds checks of one node to a `skein doctor` run. */
  readonly checkNode?: (node: Node, doctor: DoctorPort) => Promise<void>;
  /** Adds checks to a `skein doctor` run that need no request to the selected nodes. */
  readonly checkCluster?: (nodes: readonly Node[], doctor: Pick<DoctorPort, "manager" | "report">) => Promise<void>;
  /** Returns the effects of a node's failure on clients, for `skein node outage`. May send DNS queries. */
  readonly listOutageWarnings?: (view: View, node: Node) => Promise<readonly string[]>;
  readonly assignments?: FeatureAssignments;
  /** The kinds of channel that one node may open to another node. Unlisted kinds are denied. */
  readonly channels?: Record<string, ChannelAuthorizer>;
  /** Handles the `cacheImage` RPC on the leader. */
  readonly cacheImage?: (
    leader: ManagerBackend,
    from: NodeId,
    request: Uint8Array,
    signal: AbortSignal,
  ) => Promise<unknown>;
  /** Creates work that runs on every manager, even without a quorum. */
  readonly createMonitor?: (port: MonitorPort) => ManagerMonitor;
}

export interface FeaturePort extends LeaderPort, Pick<ManagerBackend, "getComponent" | "logs"> {
  /** Opens a connection to a node's engine. */
  readonly engineOf: NodeBackend["connectToEngine"];
  /** Returns the problems of the core and of all features. */
  readonly findProblems: (view: View, now: Instant) => readonly Problem[];
  readonly findNotices: (view: View, now: Instant) => readonly Notice[];
}

export interface ServiceCheck {
  /** The service that the spec replaces, if any. */
  readonly service: Service | undefined;
  readonly context: Context;
  /** Whether the spec is part of a `stack deploy`. */
  readonly isDeploy?: boolean;
  /** Whether a user has requested a rollback to the spec. */
  readonly isRollback?: boolean;
  /** The state before a stack revision. If set, the draft has the final specs of the stack's other services. */
  readonly beforeRevision?: IndexedView;
}

/** An event that each webhook receives once. Unlike a problem, it is never resolved. */
export interface Notice {
  readonly id: string;
  readonly about: Problem["about"];
  readonly title: string;
  readonly details: string;
  readonly at: Instant;
}

/** A step of a stack revision can fail, but its warnings are discarded: the revision warns only about its final state. */
export function isRevisionStep({ context, beforeRevision }: ServiceCheck): boolean {
  return context.execute !== undefined && beforeRevision === undefined;
}

/**
 * Throws for a harmful setting that the spec introduces. A service that already has the setting can still be updated,
 * and a rollback is never refused.
 */
export function rejectNewRisk(
  describe: (spec: ServiceSpec) => string | undefined,
  spec: ServiceSpec,
  { service, isRollback, beforeRevision }: ServiceCheck,
): void {
  const risk = isRollback === true || beforeRevision !== undefined ? undefined : describe(spec);
  if (risk !== undefined && (service === undefined || describe(getRequestedService(service).spec) === undefined))
    throw invalid(risk);
}

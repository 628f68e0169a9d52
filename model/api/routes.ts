import type { BackupList, BackupStatus, RebuildStatus, RunResponse, RunSummary, TargetSummary } from "../backup/api.ts";
import type { RestoreResult } from "../cluster/backup.ts";
import type { ManagerProbe } from "../cluster/manager-probe.ts";
import type { IngressResponse } from "../http/ingress.ts";
import type {
  ImageSummary,
  LayerUploadResponse,
  MissingLayersResponse,
  PushImageResponse,
  RemoveImageResponse,
} from "../image/api.ts";
import type { DoctorReport } from "../network/doctor.ts";
import type { EncryptionStatus } from "../network/encryption.ts";
import type {
  ServiceRollbackPreview,
  StackComposeStatus,
  StackDeployResponse,
  StackPartResponse,
  StackRevisionDetails,
  StackRevisionSpecs,
  StackRevisionSummary,
  StackStatus,
} from "../stack/api.ts";
import type { PreviewSummary } from "../stack/preview.ts";
import type { NodeDiskUsage } from "../usage/disk.ts";
import type { NodeUsageSummary, TaskUsageSummary, UsageChart } from "../usage/usage.ts";
import type { ImportResult } from "../volume/import-protocol.ts";
import type { HealthOutputResponse, NodeLogResponse } from "./log-responses.ts";
import type { AuthorizationEndpoint, LoginOptions, OidcSettings } from "./login.ts";
import type {
  Alert,
  AuditedChange,
  CreateResponse,
  Explanation,
  Grant,
  JobRun,
  JoinTokenResponse,
  Outage,
  Rebalance,
  RemovedSecretSummary,
  Revision,
  ServiceCreateResponse,
  ServiceOperation,
  ServiceUpdateResponse,
  Whoami,
} from "./responses.ts";
import type { RollbackPlan } from "./rollback-plan.ts";
import type {
  AccessLogResponse,
  PendingProxy,
  RouteInspection,
  RouteSummary,
  TrafficResponse,
} from "./route-responses.ts";
import type { StandbyCopy } from "./standby-responses.ts";
import type { DaemonStatus } from "./status-responses.ts";
import type {
  ChangePreview,
  FailoverStarted,
  ServiceFailover,
  ServiceMove,
  StandbyStatus,
  VolumeCopy,
  VolumeDecision,
  VolumeDetails,
} from "./volume-responses.ts";

/*
 * Skein's own API routes. The clients take the type of each response from these tables (`route-types.ts`), and
 * docs/reference/api.md is generated from them, so links in a description are relative to that page.
 */

export interface Route<Response> {
  /** Absent if the route shares the description of the previous route. */
  readonly description: string | undefined;
  /** Never set. It only carries the type. */
  readonly response?: Response;
}

function route<Response>(description?: string): Route<Response> {
  return { description };
}

/** The response is not one JSON document. */
type Stream = never;
type Warned = { readonly Warnings: readonly string[] };

const cluster = {
  "GET /skein/v1/upgrade/rollback": route<RollbackPlan>(
    "Compares this manager's state with the state from before the upgrade, and returns the `Losses` and `Obstacles` of a [rollback](../guides/upgrades.md#roll-back-manually).",
  ),
  "GET /skein/v1/status": route<DaemonStatus>(
    "Returns this node's version, state and role. A manager also returns a summary in `Cluster` (`Nodes`, `ReadyNodes`, `Managers`), or `ClusterError` if the summary is unavailable.",
  ),
  "GET /skein/v1/host-path": route<{ readonly Exists: boolean }>(
    "Checks whether the absolute `path` exists on this node, and returns the result in `Exists`. Requires permission to use bind mounts.",
  ),
  "GET /skein/v1/live": route<Stream>("Streams a summary of the cluster state, followed by every change."),
  "GET /skein/v1/nodes/{id}/outage": route<Outage>(
    "Predicts what would happen to each service if the node failed. With `drain=true`, it predicts the effect of a drain instead. `dns=true` adds `Warnings` about DNS names that depend on the node.",
  ),
  "POST /skein/v1/nodes/{id}/remove/preview": route<ChangePreview>(
    "Checks whether you can remove the node, without removing it. Accepts `force`.",
  ),
  "POST /skein/v1/join-tokens": route<JoinTokenResponse>(
    "Creates a join token from `Role` (`worker` or `manager`), and optionally `Labels` and `ExpiresIn` (seconds).",
  ),
  "POST /skein/v1/doctor": route<DoctorReport>(
    "Checks the network and the [production checklist](../production-checklist.md), and returns a [report](../../model/network/doctor.ts). Accepts `Nodes` (names) and `Egress` (`HOST:PORT`).",
  ),
  "GET /skein/v1/encryption": route<EncryptionStatus>(
    "Returns the `State` of encryption (`off`, `enabling`, `on` or `disabling`), and the obstacles in `WaitingFor`.",
  ),
};

const services = {
  "GET /skein/v1/services/{id}/explain": route<Explanation>(
    "Return the data that `skein service explain`, `history` and `runs` print.",
  ),
  "GET /skein/v1/services/{id}/history": route<readonly Revision[]>(),
  "GET /skein/v1/services/{id}/runs": route<readonly JobRun[]>(),
  "GET /skein/v1/services/{id}/operations": route<readonly ServiceOperation[]>(
    "Lists the [operations in progress](../internals/tasks.md#operations-that-overlap).",
  ),
  "GET /skein/v1/services/{id}/rollback": route<ServiceRollbackPreview>(
    "Previews a rollback to the revision `to`, which defaults to the previous spec. `Warnings` names the settings that the rollback would keep.",
  ),
  "POST /skein/v1/services/{id}/rollback": route<ServiceUpdateResponse>(
    "Rolls back to the revision `to`. With `exact=true`, also restores data and protection, and `to` defaults to the previous spec.",
  ),
  "POST /skein/v1/services/{id}/stop": route<ServiceUpdateResponse>(
    "Stops the service. Pass `withStack=true` if `skein stack start` should start it again. The service's field `StoppedBy` is then `stack`.",
  ),
  "POST /skein/v1/services/{id}/start": route<ServiceUpdateResponse>(
    "Work like the `skein service` command with the same name.",
  ),
  "POST /skein/v1/services/{id}/restart": route<ServiceUpdateResponse>(),
  "POST /skein/v1/services/{id}/dismiss": route<ServiceUpdateResponse>(),
  "POST /skein/v1/services/{id}/rebalance": route<ServiceUpdateResponse>(),
  "POST /skein/v1/services/{id}/promote": route<ServiceUpdateResponse>(
    "Continues a [held update](#held-updates). Accepts `force=true`.",
  ),
  "GET /skein/v1/services/{id}/rebalance": route<Rebalance>(
    "Returns the `Moves` that a rebalance would make, and the `Status` of the last rebalance. If the service cannot be rebalanced now, `BlockedReason` says why.",
  ),
  "POST /skein/v1/services/{id}/move": route<ServiceUpdateResponse>(
    "Starts [moving](../guides/volumes.md#move-a-service-to-another-node) the volumes to `node`. `slot` selects a replica.",
  ),
  "POST /skein/v1/services/{id}/move/preview": route<ChangePreview>(
    "Checks a move without starting it, and returns its `Effects`.",
  ),
  "GET /skein/v1/services/{id}/move": route<ServiceMove>(
    "Returns the current or last move. `State` is `copying`, `switching`, `starting`, `returning`, `completed` or `failed`.",
  ),
  "DELETE /skein/v1/services/{id}/move": route<unknown>("Cancels the move in progress."),
  "GET /skein/v1/standbys": route<readonly StandbyStatus[]>(
    "Lists the [standby copy](../guides/standby.md) of each replica. The parameters are listed below this table.",
  ),
  "GET /skein/v1/standby-copies": route<readonly StandbyCopy[]>(
    "Lists standby copies, [kept copies](../guides/standby.md#use-a-kept-copy) and snapshots. `size=true` adds their sizes. With `authorize=true`, the request fails unless you may remove copies.",
  ),
  "DELETE /skein/v1/standby-copies/{id}": route<unknown>("Removes a kept copy."),
  "POST /skein/v1/services/{id}/failover": route<FailoverStarted>(
    "Switches the replica `slot` to the node with its standby copy. The rules are listed below this table.",
  ),
  "GET /skein/v1/services/{id}/failover": route<ServiceFailover>(
    "Returns the progress of the last failover. `State` is `installing`, `completed` or `failed`.",
  ),
  "GET /skein/v1/containers/{id}": route<unknown>("Locates the container of a task."),
};

const oneOffTasks = {
  "POST /skein/v1/services/{id}/run": route<CreateResponse>(
    "Creates a one-off task, and returns its `ID`. The body may have `Args`, `Entrypoint`, `Env`, `User`, `TTY`, `OpenStdin`, `Detach` and `Slot`.",
  ),
  "POST /skein/v1/runs/{id}/attach": route<Stream>(
    "Starts a one-off task, and upgrades the connection. The task's input and output then travel in the frames that `model/shared/run-protocol.ts` defines.",
  ),
  "DELETE /skein/v1/runs/{id}": route<unknown>("Stops a one-off task or release command."),
  "POST /skein/v1/services/{id}/port-forward": route<unknown>(
    "Connects to the TCP `port` of a task. `replica` selects the task.",
  ),
};

const stacks = {
  "POST /skein/v1/stacks/{id}/deploy": route<StackDeployResponse>(
    "Validates a whole stack, and deploys it as a new revision unless `DryRun` is set.",
  ),
  "POST /skein/v1/stacks/{id}/parts": route<StackPartResponse>(
    "Uploads part of a [deploy that is too large for one request](limits.md#large-deploys), and returns an `ID`. List these IDs in `Parts` of the `deploy` request. Set `?upload=` to a new random value for each attempt, so that the leader can drop the parts of your earlier attempts.",
  ),
  "POST /skein/v1/stacks/{id}/rollback": route<StackDeployResponse>(
    "Rolls the stack back to the revision `To`, which must have succeeded. `KeptDetails` names the settings that the rollback keeps, unless `Exact` is set.",
  ),
  "POST /skein/v1/stacks/{id}/stop": route<unknown>(
    "Begins to stop, start or restart the services in the order of their dependencies, or all together with `atOnce=true`. `timeoutMs` limits each wait.",
  ),
  "POST /skein/v1/stacks/{id}/start": route<unknown>(),
  "POST /skein/v1/stacks/{id}/restart": route<unknown>(),
  "GET /skein/v1/stacks/{id}/status": route<StackStatus>(
    "Returns the state of each service, and the progress of the latest stop, start or restart in `Action`.",
  ),
  "POST /skein/v1/stacks/{id}/failed-deploy": route<unknown>(
    "Records that a deploy has failed without a revision. For an hour, a rollback then requires `To`.",
  ),
  "GET /skein/v1/removed-secrets": route<readonly RemovedSecretSummary[]>(
    "Lists the `ID`, `Name`, `RemovedAt` and `ExpiresAt` of each secret that can be restored.",
  ),
  "POST /skein/v1/secrets/{id}/restore": route<unknown>("Restores a secret that was removed in the last seven days."),
  "POST /skein/v1/stacks/{id}/removal": route<{ readonly Warnings?: readonly string[] } | undefined>(
    "Refuses if the removal of the stack would cause a loss. Removes nothing.",
  ),
  "POST /skein/v1/stacks/{id}/cleanup": route<unknown>(
    "Responds once the connected nodes have removed their unused networks. Send it after the tasks of a removed stack have stopped.",
  ),
  "GET /skein/v1/stacks/{id}/compose": route<StackComposeStatus>(
    "Returns the stack's [takeover of a Compose project](../guides/move-from-compose.md). With `search=true`, lists the projects that a deploy can name in its field `Takeover`.",
  ),
  "GET /skein/v1/stacks/{id}/revisions": route<readonly StackRevisionSummary[]>("Lists up to ten revisions."),
  "GET /skein/v1/stacks/{id}/revisions/{number}": route<StackRevisionDetails>(
    "Returns a revision's progress, with the status of each service in `Services`. `OtherServices` lists the stack's remaining services, such as one that is no longer in the file.",
  ),
  "GET /skein/v1/stacks/{id}/revisions/{number}/specs": route<StackRevisionSpecs>(
    "Returns a revision's service specs, start order and networks.",
  ),
};

const previews = {
  "GET /skein/v1/previews": route<readonly PreviewSummary[]>("Return the state, expiry and URLs."),
  "GET /skein/v1/previews/{id}": route<PreviewSummary>(),
  "POST /skein/v1/previews/{id}": route<unknown>(
    "Reserves the name for 12 hours, so that images can be pushed before the first deploy.",
  ),
  "POST /skein/v1/previews/{id}/restored": route<unknown>(
    "Ends the preview's state `restoring`. Call this route after your client has [restored backups](../guides/previews.md#rehearse-a-migration-on-real-data) into the preview's volumes.",
  ),
  "DELETE /skein/v1/previews/{id}": route<unknown>("Starts the removal, which includes the volumes and images."),
};

const images = {
  "GET /skein/v1/images": route<readonly ImageSummary[]>("Lists the images, newest first."),
  "POST /skein/v1/images/missing": route<MissingLayersResponse>(
    "Takes the `DiffIDs` of an image's layers, and returns in `Missing` the layers that the cluster lacks.",
  ),
  "POST /skein/v1/images/layers": route<LayerUploadResponse>(
    "Uploads the layer `diffId` as a tar archive (plain, gzip or zstd) with the content type `application/vnd.skein.layer`. The cluster converts a zstd layer to gzip. Returns `DiffID`, `Digest` and `Size`.",
  ),
  "POST /skein/v1/images": route<PushImageResponse>(
    "Completes a push. The body has the image's `Name` and its `Configs`, with one base64-encoded config file for each platform. Returns the `Reference` once two nodes have the image, or one node if no second node is available.",
  ),
  "DELETE /skein/v1/images": route<RemoveImageResponse>(
    "Removes the tag or digest in `name`. `force=true` removes a tag that a service uses.",
  ),
};

const volumes = {
  "GET /skein/v1/volumes": route<readonly VolumeCopy[]>(
    "Lists every node's copy of every volume. `node` filters by node, and `size=true` adds the sizes.",
  ),
  "GET /skein/v1/volumes/{id}": route<VolumeDetails>(
    "Returns the `Name` and `Copies` of one volume, including their sizes.",
  ),
  "GET /skein/v1/volumes/{id}/export": route<Stream>("Streams the copy on `node` as a tar archive."),
  "POST /skein/v1/volumes/{id}/import": route<ImportResult>(
    "Fills the copy on `node` from the directory `hostPath`, or from a tar archive with the content type `application/vnd.skein.volume`. Returns `PreviousVolume` if it has replaced files.",
  ),
  "POST /skein/v1/volumes/{id}/use": route<VolumeDecision>(
    "Makes tasks use the copy on `node`. `empty=true` starts with an empty volume on a node that has no copy. Fails while the copy has the [status](../guides/volumes.md#list-and-inspect-volumes) `reserved`, or during the volume's failover.",
  ),
  "POST /skein/v1/volumes/{id}/forget": route<VolumeDecision>("Abandons the copy on `node`."),
  "POST /skein/v1/volumes/{id}/reset": route<unknown>(
    "Stops the [member](../guides/databases.md#reset-a-member) that uses the copy on `node`, and makes that copy an old copy. Delete the copy afterwards.",
  ),
  "DELETE /skein/v1/volumes/{id}": route<unknown>(
    "Deletes the unused copy on `node`. The copy stays listed until the node confirms the deletion. While the volume's current copy is unavailable, pass `force=true` to confirm that you may be deleting the last usable data.",
  ),
  "POST /skein/v1/volumes/{id}/revert": route<unknown>(
    "Undoes a restore on `node`. A restore keeps the data that it replaces in a volume named `VOLUME.before-ID`, and this route puts that data back.",
  ),
  "POST /skein/v1/volumes/{id}/preview": route<ChangePreview>(
    "Returns the `Effects` of an operation without running it. `action` is `use`, `forget`, `revert` or `remove`. The parameters and the required role are those of the operation.",
  ),
};

const usage = {
  "GET /skein/v1/usage/tasks": route<readonly TaskUsageSummary[]>(
    "Returns the current usage of each running task. `services=web,db` filters by service.",
  ),
  "GET /skein/v1/usage/disks": route<readonly NodeDiskUsage[]>(
    "Returns each node's [disk usage](../guides/monitoring.md#resource-usage) in bytes.",
  ),
  "GET /skein/v1/usage/nodes": route<readonly NodeUsageSummary[]>(
    "Returns the usage of each node during the last minute.",
  ),
  "GET /skein/v1/services/{id}/usage": route<UsageChart>("Return the usage history."),
  "GET /skein/v1/tasks/{id}/usage": route<UsageChart>(),
  "GET /skein/v1/nodes/{id}/usage": route<UsageChart>(),
  "GET /skein/v1/metrics": route<Stream>(
    "Returns [metrics](metrics.md) in the Prometheus text format. `usage=1` adds resource usage. Stack-scoped users are denied.",
  ),
};

const access = {
  "GET /skein/v1/access/whoami": route<Whoami>("Returns the client's `Name`, `Role` and restrictions."),
  "GET /skein/v1/access": route<readonly Grant[]>("Lists all grants, or with `sessions=1`, all sessions."),
  "POST /skein/v1/access": route<ServiceCreateResponse>("Creates a grant, or replaces the grant with the same name."),
  "DELETE /skein/v1/access/{name}": route<unknown>(
    "Revokes a grant or a session by name or ID. A session's name has the form `GRANT:USER`, such as `developers:alice@example.com`. If you pass only `alice@example.com`, the route revokes all sessions of that user.",
  ),
  "GET /skein/v1/oidc": route<OidcSettings>(
    "Returns the OpenID Connect provider's settings without the client secret, and the `Audience` for pipelines.",
  ),
  "POST /skein/v1/oidc": route<Warned>(
    "Changes the OpenID Connect provider's settings: `Issuer`, `ClientID`, `ClientSecret`, `Scopes` or `SessionLifetime` (nanoseconds).",
  ),
  "DELETE /skein/v1/oidc": route<Warned>("Removes the OpenID Connect provider's settings."),
  "GET /skein/v1/audit": route<readonly AuditedChange[]>(
    "Returns the audit log, newest entry first. Filter with `since` (Unix time in seconds) and `by` (a user name).",
  ),
};

const httpRoutes = {
  "GET /skein/v1/routes": route<readonly RouteSummary[]>(
    "Lists the routes with their status and certificates. `filters` accepts `host`, `service`, `stack`, `status` and `tls`.",
  ),
  "GET /skein/v1/routes/inspect": route<RouteInspection>("Explains how the proxy would handle a request for `url`."),
  "GET /skein/v1/routes/pending": route<readonly PendingProxy[]>(
    "Lists the nodes whose proxy has not applied the current routes yet, each with `NodeID`, `Hostname` and, if its update has failed, `Error`. Omits nodes that do not reply. Filters: `service` and `stack`.",
  ),
  "GET /skein/v1/routes/traffic": route<TrafficResponse>(
    "Returns each route's request rate, error rates and latency since the previous call by any client. If there was no call in the last 60 seconds, the response has no routes. Poll every 2 to 60 seconds.",
  ),
  "GET /skein/v1/services/{id}/access-log": route<AccessLogResponse>(
    "Returns the access log. `since` is a Unix time in seconds. `tail` is `all` or at most 5,000, and defaults to 100.",
  ),
  "GET /skein/v1/ingress": route<IngressResponse>(
    "Returns `AcmeDirectory`, `AcmeEmail`, `AcmeCa`, `AcmeEabKeyId`, `AcmeEabSecret`, `AcmeChallenge`, `DnsProvider`, `DnsSecret`, `DnsServer`, `DnsTsigKey`, `DnsTsigAlgorithm`, `DnsResolver`, `DnsNames`, `DnsRecords`, `DnsProblems`, `TrustedProxies` and `ProxyProtocol`. The fields for secrets contain the secret's name, and not its value.",
  ),
  "POST /skein/v1/ingress": route<Warned>(
    "Updates the settings in the body. An empty string resets a setting. `TrustedProxiesAdd`, `TrustedProxiesRemove`, `DnsNamesAdd` and `DnsNamesRemove` change the lists.",
  ),
  "GET /skein/v1/ingress/ca": route<{ readonly Certificate: string }>(
    "Returns the `Certificate` of the internal CA in PEM format. Returns status 404 until a route has used `tls: internal`.",
  ),
};

const logs = {
  "GET /skein/v1/stacks/{id}/logs": route<Stream>(
    "Stream the logs. For a stack, `services` is an optional comma-separated filter.",
  ),
  "GET /skein/v1/services/{id}/logs": route<Stream>(),
  "GET /skein/v1/tasks/{id}/logs": route<Stream>(),
  "GET /skein/v1/tasks/{id}/health": route<HealthOutputResponse>(
    "Returns the `Output` of the health check that stopped the task, or an empty string.",
  ),
  "GET /skein/v1/nodes/{id}/logs": route<NodeLogResponse>(
    "Returns `Lines` of the `skeind` log, and a `Cursor`. To get the following lines, pass that cursor as `after`. Also accepts `tail`, `since`, `grep` and `ignore-case`.",
  ),
};

const alerts = {
  "GET /skein/v1/alerts": route<readonly Alert[]>(
    "Lists the webhooks, with `ID`, `URL`, `Format`, `Open` (unresolved alerts), `Arrives` (whether delivery works) and any `Error`.",
  ),
  "POST /skein/v1/alerts": route<ServiceCreateResponse>(
    "Adds a webhook from `URL` and an optional `Format`: `json`, `slack`, `discord`, `ntfy` or `heartbeat`. `Logs` adds log lines to its alerts.",
  ),
  "DELETE /skein/v1/alerts/{id}": route<unknown>("Removes a webhook by its ID or URL."),
  "POST /skein/v1/alerts/{id}/test": route<Pick<Alert, "Arrives" | "Error">>(
    "Sends a test message. Returns status 200 with `Arrives` and any `Error`.",
  ),
};

const clusterBackups = {
  "GET /skein/v1/backup": route<Stream>(
    "Returns a [backup of the cluster](../guides/high-availability.md#back-up-the-cluster), encrypted for each `recipient` (an age public key).",
  ),
  "POST /skein/v1/restore": route<RestoreResult>(
    "Restores the file in the body (`application/vnd.skein.backup`) with the key in the header `Skein-Backup-Key`. Accepts `advertiseAddr`, `listenAddr`, `dataPathAddr` and `availability`.",
  ),
  "POST /skein/v1/reconnect": route<unknown>(
    "Reconnects this node after an address has changed. Pass a manager's new address in `RemoteAddr` (`HOST:PORT`), or this node's new `AdvertiseAddr`, `ListenAddr` or `DataPathAddr`.",
  ),
  "POST /skein/v1/rebuild": route<RestoreResult>(
    "Restores the newest cluster state, or the one in `backup`, from the target in the body (`URL`, `Key` and `Credentials`), and stops all services until `POST /skein/v1/resume`. Accepts `advertiseAddr` and `listenAddr`.",
  ),
  "GET /skein/v1/rebuild": route<RebuildStatus>(
    "Returns `InProgress`, the `PreviousNodes` from the backup, the `LostReplicas` that wait for their data, the `PendingDumps` that wait to be loaded into a primary, and the services with `MissingImages`.",
  ),
  "GET /skein/v1/managers": route<ManagerProbe>(
    "Returns `IsLeader` and `HasLeader` for this manager, and lists the other managers. Works even if the cluster has no leader.",
  ),
  "POST /skein/v1/resume": route<Warned>(
    "Confirms a restore of the cluster, like `skein swarm resume`. Scheduled jobs, backups and other suspended work resume. If an old manager returns, it [joins the restored cluster](../guides/high-availability.md#replaced-managers).",
  ),
};

const volumeBackups = {
  "GET /skein/v1/backups": route<readonly BackupStatus[]>(
    "Lists everything that is backed up, with the next run, the last good backup, its `BackedUpVolumes` and any problems.",
  ),
  // Without `warnings=true`, the response is only the list. Skein's clients always send that parameter.
  "GET /skein/v1/backups/snapshots": route<BackupList>(
    "Lists the complete backups of `service`, optionally only in one `target`. To list the backups of the cluster state instead, pass `cluster=true&target=NAME`.",
  ),
  "GET /skein/v1/backups/export": route<Stream>(
    "Streams the dump of `service`, or the file or directory (as a tar archive) at `path`. Accepts `backup`, `slot` and `target`. A directory that contains another volume needs `oneVolume=true`, and lacks that volume.",
  ),
  "GET /skein/v1/backups/targets": route<readonly TargetSummary[]>("Lists the backup targets."),
  "POST /skein/v1/backups/targets": route<Warned>(
    "Creates a target from `Name`, `URL`, `Key` (an age secret key) and `Credentials`. The first target becomes the default target, unless `Default` is false.",
  ),
  "POST /skein/v1/backups/targets/{id}/update": route<Warned>(
    "Changes the target's settings, except `Name` and `Key`. To let the next backup recreate a lost repository, set `CreateRepository` to its path, such as `stacks/shop`, or to `all`. `AllowLocal` turns off the alert that [backups are on a node's own disk](../guides/volume-backups.md#targets).",
  ),
  "DELETE /skein/v1/backups/targets/{id}": route<unknown>("Removes an unused target, and keeps its backups."),
  "POST /skein/v1/backups/targets/{id}/backup": route<RunResponse>("Starts a backup of the cluster state."),
  "POST /skein/v1/backups/targets/{id}/prune": route<RunResponse>(
    "Remove the backups that the retention policy no longer keeps. The first route prunes the cluster state's backups, and the second route a service's backups. Recent and manual backups are kept unless you set `IncludeRecent`.",
  ),
  "POST /skein/v1/services/{id}/prune": route<RunResponse>(),
  "POST /skein/v1/services/{id}/backup": route<RunResponse>("Backs up all replicas, or the replica in `Slot`."),
  "POST /skein/v1/services/{id}/verify": route<RunResponse>(
    "Verifies a backup. Accepts `Slot`, `Backup`, `Target` and `From` (the service that made the backup).",
  ),
  "POST /skein/v1/services/{id}/restore": route<RunResponse>(
    "Replaces a replica's data with a backup, and returns the `Plan`. Accepts `Slot`, `Backup`, `Target`, `From`, `DryRun` and `SkipBackup`.",
  ),
  "POST /skein/v1/services/{id}/recover": route<RunResponse>(
    "Like `restore`, but for a replica whose node is down or removed. Accepts `Node` instead of `SkipBackup`.",
  ),
  "GET /skein/v1/backups/runs": route<readonly RunSummary[]>("Lists the recent runs, optionally of one `service`."),
  "GET /skein/v1/backups/runs/{id}": route<RunSummary>(
    "Returns one run. Poll it until `State` is `complete` or `failed`.",
  ),
  "POST /skein/v1/backups/runs/{id}/cancel": route<unknown>(
    "Cancels a run, unless a restore is already replacing the data.",
  ),
};

const signIn = {
  "GET /skein/v1/login": route<LoginOptions>("Returns the `Audience` for pipelines, and the provider's `Issuer`."),
  "GET /skein/v1/login/authorization": route<AuthorizationEndpoint>(
    "Returns the `URL` of the provider's sign-in page. Before you open it, add `redirect_uri`, `state`, `nonce` and the PKCE challenge as query parameters.",
  ),
  "POST /skein/v1/login": route<unknown>("Starts a session. The request's fields are listed below."),
  "DELETE /skein/v1/login": route<unknown>("Ends the caller's session."),
};

/** The keys are the markers of the tables in the API reference. */
export const routeSections = {
  cluster,
  services,
  oneOffTasks,
  stacks,
  previews,
  images,
  volumes,
  usage,
  access,
  httpRoutes,
  logs,
  alerts,
  clusterBackups,
  volumeBackups,
  signIn,
};

import type { AccessRole } from "../../model/cluster/access.ts";
import type { StateBackupReader } from "../../model/cluster/backup.ts";
import type { ApiResponse, Call, ClusterClient } from "./call.ts";
import type { Engine } from "./engine/engine.ts";
import type { EngineRouter } from "./engine/router.ts";

/** A route that the receiving node serves itself. The response may include data from the cluster. */
export interface LocalRoute {
  readonly method: string;
  readonly path: string;
  /** The least privileged role that may call the route. It overrides the role of a cluster route with the same path. */
  readonly role: AccessRole;
  /** Whether the route accepts a protocol upgrade. Other routes ignore the Upgrade header. */
  readonly canUpgrade?: boolean;
  handle(context: LocalContext, call: Call): Promise<ApiResponse>;
}

/** The dependencies of local routes. */
export interface LocalContext extends ClusterClient {
  /** This node's engine. */
  readonly engine: Engine;
  readonly engines: EngineRouter;
  /** Skein's own version. */
  readonly version: string;
  readonly readStateBackup?: StateBackupReader | undefined;
}

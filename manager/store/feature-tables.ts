import type { BackupRun, BackupSchedule } from "../../model/backup/run.ts";
import { isUnfinished } from "../../model/backup/run.ts";
import type { BackupTarget } from "../../model/backup/target.ts";
import type { Alert } from "../../model/cluster/alert.ts";
import type { Rows, TableName } from "../../model/cluster/view.ts";
import type { SiteCertificate } from "../../model/http/certificate.ts";
import { type Ingress, ingressId } from "../../model/http/ingress.ts";
import type { LayerUpload, StoredImage } from "../../model/image/image.ts";
import { hasBackupSettings } from "../../model/labels/features/backups.ts";
import { getStandbyPolicy } from "../../model/labels/features/standby.ts";
import { listActiveSpecs } from "../../model/release/hold.ts";
import type { Service } from "../../model/service/service.ts";
import type { Stack, StackPlan, StackSpec } from "../../model/stack/stack.ts";
import type { Standby } from "../../model/volume/standby.ts";
import type { IndexName } from "./index.ts";
import type { IndexKeyGetter } from "./table.ts";

/*
 * The tables of optional features. They are declared in the store, because the types of all reads derive from the
 * list of tables.
 */

export const featureIndexes = {
  image: { node: ({ targets, seeds = [] }) => [...new Set([...targets, ...seeds])] },
  layerUpload: { node: (upload) => upload.nodeId },
  alert: {},
  removedSecret: {},
  backupTarget: {},
  backupSchedule: {},
  standby: {},
  backupRun: {
    state: (run) => (isUnfinished(run) ? "unfinished" : undefined),
    node: (run) => (isUnfinished(run) ? run.nodeId : undefined),
  },
  ingress: {},
  certificate: {},
  stack: {},
  stackPlan: {},
  stackSpec: { stack: ({ stack }) => stack },
} as const satisfies { readonly [Table in TableName]?: Readonly<Record<string, IndexKeyGetter<Rows[Table]>>> };

export type FeatureTrait = "backedUp" | "standby";

export function getFeatureTraits(service: Service): readonly FeatureTrait[] {
  return [
    ...(listActiveSpecs(service).some(({ Labels }) => hasBackupSettings(Labels)) ? (["backedUp"] as const) : []),
    ...(getStandbyPolicy(service.spec) === undefined ? [] : (["standby"] as const)),
  ];
}

export abstract class FeatureView {
  abstract get<Name extends TableName>(table: Name, id: string): Rows[Name] | undefined;
  abstract all<Name extends TableName>(table: Name): Iterable<Rows[Name]>;
  abstract find<Name extends TableName>(table: Name, index: IndexName<Name>, key: string): readonly Rows[Name][];

  image(digest: string): StoredImage | undefined {
    return this.get("image", digest);
  }
  images(): Iterable<StoredImage> {
    return this.all("image");
  }
  layerUploads(): Iterable<LayerUpload> {
    return this.all("layerUpload");
  }
  backupTarget(name: string): BackupTarget | undefined {
    return this.get("backupTarget", name);
  }
  backupTargets(): Iterable<BackupTarget> {
    return this.all("backupTarget");
  }
  standby(id: string): Standby | undefined {
    return this.get("standby", id);
  }
  standbys(): Iterable<Standby> {
    return this.all("standby");
  }
  backupSchedule(id: string): BackupSchedule | undefined {
    return this.get("backupSchedule", id);
  }
  backupRuns(): Iterable<BackupRun> {
    return this.all("backupRun");
  }
  unfinishedBackupRuns(): Iterable<BackupRun> {
    return this.find("backupRun", "state", "unfinished");
  }
  stack(name: string): Stack | undefined {
    return this.get("stack", name);
  }
  stacks(): Iterable<Stack> {
    return this.all("stack");
  }
  stackPlan(id: string): StackPlan | undefined {
    return this.get("stackPlan", id);
  }
  stackSpec(id: string): StackSpec | undefined {
    return this.get("stackSpec", id);
  }
  stackSpecs(): Iterable<StackSpec> {
    return this.all("stackSpec");
  }
  alerts(): Iterable<Alert> {
    return this.all("alert");
  }
  ingress(): Ingress | undefined {
    return this.get("ingress", ingressId);
  }
  certificate(id: string): SiteCertificate | undefined {
    return this.get("certificate", id);
  }
  certificates(): Iterable<SiteCertificate> {
    return this.all("certificate");
  }
}

import type { StateBackupReader } from "../../model/cluster/backup.ts";
import type { FeatureHost, WorkerFeature } from "../io/feature.ts";
import { createBackupsFeature } from "./backups/feature.ts";
import { readStateBackup } from "./backups/state-reader.ts";
import { createComposeFeature } from "./compose/feature.ts";
import { createImagesFeature, type ImagesOptions } from "./images/feature.ts";
import { createIngressFeature, type IngressOptions } from "./ingress/feature.ts";
import { createLogsFeature, type LogsOptions } from "./logs/feature.ts";
import { createMonitoringFeature } from "./monitoring/feature.ts";
import { createMovesFeature } from "./moves/feature.ts";
import { createStandbyFeature } from "./standby/feature.ts";

export type { ProxyLoader } from "./ingress/controller.ts";

export type FeatureOptions = ImagesOptions & IngressOptions & LogsOptions;

/** Creates the worker's side of every optional feature. No other file outside a feature may import that feature. */
export function createFeatures(host: FeatureHost, options: FeatureOptions): readonly WorkerFeature[] {
  return [
    createBackupsFeature(host),
    createComposeFeature(host),
    createImagesFeature(host, options),
    createIngressFeature(host, options),
    createLogsFeature(host, options),
    createMonitoringFeature(host),
    createMovesFeature(host),
    createStandbyFeature(host),
  ];
}

/** Unlike the features, this reader works on a node that is not in a cluster. */
export function createStateReader(secretDirectory: string): StateBackupReader {
  return (request, signal) => readStateBackup(request, secretDirectory, signal);
}

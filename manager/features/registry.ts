import { addresses } from "./addresses/feature.ts";
import { autoscaling } from "./autoscaling/feature.ts";
import { backups } from "./backups/feature.ts";
import { checks } from "./checks/feature.ts";
import { encryption } from "./encryption/feature.ts";
import type { Feature, ManagerFeature } from "./feature.ts";
import { follow } from "./follow/feature.ts";
import { images } from "./images/feature.ts";
import { ingress } from "./ingress/feature.ts";
import { logs } from "./logs/feature.ts";
import { monitoring } from "./monitoring/feature.ts";
import { moves } from "./moves/feature.ts";
import { ports } from "./ports/feature.ts";
import { previews } from "./previews/feature.ts";
import { redundancy } from "./redundancy/feature.ts";
import { releases } from "./releases/feature.ts";
import { removedSecrets } from "./removed-secrets/feature.ts";
import { restarts } from "./restarts/feature.ts";
import { run } from "./run/feature.ts";
import { stacks } from "./stacks/feature.ts";
import { standby } from "./standby/feature.ts";
import { upgrades } from "./upgrades/feature.ts";

/** This is the only file outside a feature's directory that imports the feature. */
export const features: readonly Feature[] = [
  autoscaling,
  monitoring,
  follow,
  ingress,
  images,
  releases,
  backups,
  moves,
  standby,
  logs,
  run,
  restarts,
  redundancy,
  stacks,
  addresses,
  checks,
  ports,
  previews,
  encryption,
  upgrades,
  removedSecrets,
];

export function loadManagerFeatures(): Promise<readonly ManagerFeature[]> {
  return Promise.all(
    features.flatMap(
      ({ loadManager, getSpecWarnings }) =>
        loadManager?.().then(({ managerFeature }) => ({
          ...managerFeature,
          ...(getSpecWarnings && { getSpecWarnings }),
        })) ?? [],
    ),
  );
}

// Generated from the files in this directory by `npm run generate`. Do not edit.
import type { LabelGroup } from "../registry.ts";
import { labelGroup as autoscaling } from "./autoscaling.ts";
import { labelGroup as backups } from "./backups.ts";
import { labelGroup as follow } from "./follow.ts";
import { labelGroup as standby } from "./standby.ts";

export const featureLabelGroups: readonly LabelGroup[] = [
  autoscaling,
  backups,
  follow,
  standby,
];

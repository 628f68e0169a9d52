import type { ManagerFeature } from "../feature.ts";
import { checkAddresses } from "./api/doctor.ts";

export const managerFeature: ManagerFeature = { commands: {}, checkCluster: checkAddresses };

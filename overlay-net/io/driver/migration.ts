import type { Assignments } from "../../../model/task/assignment.ts";
import { formatGatewayCidr } from "../../ipam/subnet.ts";
import type { NetworkRecord } from "./attachment-store.ts";

/** Completes a record of the first builds, which did not store the gateway. Returns any other record unchanged. */
export function migrateNetworkRecord(record: NetworkRecord, assignments: Assignments): NetworkRecord {
  if (record.kind !== "overlay" || record.gateway) return record;
  const item = assignments.get(`network/${record.network}`);
  return { ...record, gateway: item?.kind === "network" ? formatGatewayCidr(item) : "" };
}

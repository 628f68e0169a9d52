import { shortContainerId } from "../model/task/dns-names.ts";
import type { TaskContext } from "./step.ts";

interface ReportedNames {
  readonly hostname?: string;
  readonly containerName?: string;
}

/**
 * Returns the container's DNS names that must be reported to the managers. These are the names that the managers cannot
 * derive from the task and the container ID.
 */
export function findReportedNames({ item, container, report }: TaskContext): ReportedNames {
  const isStandalone = item?.spec.Runtime === "attachment";
  if (!isStandalone && item?.attachments.some(({ address }) => address !== "") !== true) return {};
  // The hostname is unknown while the engine cannot inspect the container. In that case, keep the last reported names.
  const { hostname, containerName } =
    container?.hostname === undefined
      ? (report ?? {})
      : {
          hostname: container.hostname === shortContainerId(container.id) ? "" : container.hostname,
          containerName: isStandalone ? container.name : "",
        };
  return { ...(hostname && { hostname }), ...(containerName && { containerName }) };
}

/**
 * Returns true if the container's DNS names differ from the names in the last report. This happens after the container
 * is renamed. It also happens if the last report came from an older Skein version, which did not report names.
 */
export function hasUnreportedNames(context: TaskContext): boolean {
  const { hostname, containerName } = findReportedNames(context);
  return hostname !== context.report?.hostname || containerName !== context.report?.containerName;
}

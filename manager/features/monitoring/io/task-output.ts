import { getErrorMessage } from "../../../../base/error.ts";
import { toPrintable } from "../../../../base/printable.ts";
import { healthOutputQuery } from "../../../../model/parse/node-queries.ts";
import { failureLogLines } from "../../../../model/shared/failure-log.ts";
import { asId } from "../../../../model/shared/id.ts";
import { isUnhealthyError } from "../../../../model/shared/unhealthy.ts";
import { redactOutput } from "../../../../model/task/redact-output.ts";
import type { Task } from "../../../../model/task/task.ts";
import type { ManagerBackend } from "../../../api/backend.ts";

export type TaskOutputPort = Pick<ManagerBackend, "view" | "logs" | "queryClientOf">;

const timeoutMs = 5_000;
const maxLineLength = 300;
/** Discord accepts 2,000 characters, including the alert's other text. */
const maxLength = 1_400;

/** Returns a failed task's last log lines and health check output for an alert, with its secrets masked. Never rejects. */
export async function readTaskOutput(
  port: TaskOutputPort,
  taskId: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const task = port.view().task(asId(taskId));
  if (task?.nodeId === undefined) return [];
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
  const client = port.queryClientOf(task.nodeId);
  const hasHealthOutput = isUnhealthyError(task.status.error) && healthOutputQuery.isSupportedBy(client);
  try {
    const log = await readLog(port, task, deadline);
    const health = hasHealthOutput ? await healthOutputQuery.send(client, task.id, deadline) : "";
    // Mask before truncating, because a part of a secret would not be recognized.
    const format = (title: string, text: string, length: number): readonly string[] =>
      text === "" ? [] : [title, ...keepEnd(redactOutput(port.view(), task, text), length)];
    const length = health === "" ? maxLength : maxLength / 2;
    return [...format("Last log lines:", log, length), ...format("Health check output:", health, length)];
  } catch (error) {
    return [`Failed to read the task's log: ${getErrorMessage(error)}`];
  }
}

async function readLog(port: TaskOutputPort, { id }: Task, signal: AbortSignal): Promise<string> {
  const range = { follow: false, stdout: true, stderr: true, tail: String(failureLogLines), since: "" };
  const parts: Uint8Array[] = [];
  for await (const records of port.logs({ target: { kind: "task", id }, ...range }, signal)) {
    for (const record of records) {
      if (record.kind === "error") throw new Error(record.message);
      if (record.kind === "line" && parts.length < 4 * failureLogLines) parts.push(record.text);
    }
  }
  return Buffer.concat(parts).toString().trimEnd();
}

function keepEnd(text: string, length: number): readonly string[] {
  const lines = text.split(/\r?\n/).map((line) => `| ${toPrintable(line.slice(0, maxLineLength))}`);
  let remaining = length;
  const lastOmitted = lines.findLastIndex((line) => {
    remaining -= line.length + 1;
    return remaining < 0;
  });
  return lines.slice(lastOmitted + 1);
}

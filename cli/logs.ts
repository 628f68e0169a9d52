import { ignoreNotFound } from "../client/api/api.ts";
import { encodeFilters } from "../client/api/filters.ts";
import { namespaceLabel } from "../client/compose/convert/stack-plan.ts";
import type { Service } from "../model/api/responses.ts";
import { type Context, command } from "./command.ts";
import { printServiceLogs } from "./service/commands/logs.ts";
import { logFlags } from "./service/print-logs.ts";
import { printStackLogs } from "./stack/logs.ts";

export const logs = command({
  usage: "logs [OPTIONS] SERVICE|TASK|STACK [SERVICE...]",
  summary: "Fetch the logs of a service, task or stack",
  about:
    "Fetch logs from all nodes, like 'skein service logs' or 'skein stack logs'. If a service and a stack have the same name, the service is used. " +
    "After a stack, you can list some of its services.",
  examples: [
    ["skein logs -f --tail 20 shop_web", "Show the last 20 lines of a service and follow new output"],
    ["skein logs --since 1h shop web db", "Show the last hour of two services of a stack"],
  ],
  next: "run 'skein exec SERVICE' to open a shell in a task",
  flags: logFlags,
  arguments: { min: 1 },
  run: async (context, values, [name = "", ...services]) =>
    services.length > 0 || (await isStack(context, name))
      ? printStackLogs(context, values, [name, ...services])
      : printServiceLogs(context, values, [name]),
});

async function isStack({ api }: Context, name: string): Promise<boolean> {
  // The API also finds a service by the start of its ID, which must not hide a stack.
  const service = await ignoreNotFound(api.get<Service>(`/services/${encodeURIComponent(name)}`));
  if (service?.Spec.Name === name) return false;
  const filters = encodeFilters([], { label: [`${namespaceLabel}=${name}`] });
  return (await api.get<readonly Service[]>("/services", { filters })).length > 0;
}

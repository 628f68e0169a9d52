import { escapeLine } from "../client/text/escape.ts";
import { alignColumns } from "../client/text/table.ts";
import type { CheckSummary, DoctorCheck, DoctorReport, Finding } from "../model/network/doctor.ts";
import { command } from "./command.ts";
import { stringFlag } from "./flag.ts";
import { resolveNodeName } from "./node/self.ts";
import { formatFlag, printTemplate } from "./template/list.ts";

export const doctor = command({
  usage: "doctor [OPTIONS] [NODE...]",
  summary: "Diagnose network problems between nodes",
  about:
    "Send test traffic to check ports, MTU, clock skew, DNS, virtual IPs, the routing mesh and outbound connectivity. If a backup target exists, also check restic. Warn if a route's host resolves to only one of several ingress nodes, or if the cluster lacks a default backup target, an alert webhook or a heartbeat. Each problem is reported " +
    "with the affected nodes and a suggested fix. If you specify nodes, only those nodes are tested. A single node is tested against the managers. " +
    "The exit code is 2 if an error is found, and 1 if the checks could not run.",
  examples: [
    ["skein doctor", "Check all nodes"],
    ["skein doctor --egress registry.example.com:443 w1", "Check that tasks on w1 can reach the registry"],
  ],
  flags: {
    egress: stringFlag(
      "HOST:PORT to connect to when testing outbound TCP connectivity (default: query each node's nameserver)",
    ),
    format: formatFlag("{{.Healthy}}"),
  },
  arguments: { min: 0, max: Number.POSITIVE_INFINITY },
  run: async ({ api, terminal }, { egress, format = "table" }, names) => {
    const Nodes = await Promise.all(names.map((name) => resolveNodeName(api, name)));
    const report = await api.post("/skein/v1/doctor", { body: { Nodes, Egress: egress } });
    if (format === "table") terminal.print(formatReport(report));
    else printTemplate(terminal, format === "json" ? "{{json .}}" : format, report);
    return report.Healthy ? 0 : 2;
  },
});

function formatReport({ Checks, Findings, Omitted, Nodes, Groups }: DoctorReport): string {
  // If no node could be tested, that is the reason for every skipped check.
  const hasTestedNode = Checks.some(({ Check, Passed }) => Check === "node" && Passed > 0);
  const results = Checks.map((check) => `${check.Check}\t${formatResult(check, hasTestedNode)}`);
  const table = alignColumns(["CHECK\tRESULT", ...results]);
  const lines = [
    ...formatFindings(Findings),
    ...(Omitted > 0 ? [`${Omitted} more findings are not shown.`] : []),
    ...(Groups > 1
      ? [`${Nodes} nodes were tested in ${Groups} random groups. Specify node names to test particular pairs.`]
      : []),
  ];
  return `${table}\n${lines.map((line) => `\n${escapeLine(line)}\n`).join("")}`;
}

const skippedCheckReasons: Partial<Record<DoctorCheck, string>> = {
  "encryption-port": "fewer than two nodes use encryption",
  egress: "specify a target with --egress HOST:PORT",
  restic: "the cluster has no backup target",
  "public-address": "requires two ingress nodes, and a route whose host resolves",
};

function formatResult({ Check, Passed, Warnings, Errors }: CheckSummary, hasTestedNode: boolean): string {
  const total = Passed + Warnings + Errors;
  const reason = hasTestedNode ? skippedCheckReasons[Check] : undefined;
  if (total === 0) return reason === undefined ? "not tested" : `not tested: ${reason}`;
  if (Errors > 0) return `FAILED (${Errors} of ${total})`;
  return Warnings > 0 ? `warning (${Warnings} of ${total})` : `ok (${total})`;
}

/** Formats the findings. Nodes that have the same finding are combined on one line. */
export function formatFindings(findings: readonly Finding[]): readonly string[] {
  const groups = Map.groupBy(
    findings,
    ({ To, Cause, Remedy }) => `${To === undefined ? "" : ` → ${To}`}: ${Cause}; ${Remedy}`,
  );
  return [...groups].map(
    ([rest, group]) => `${group[0]?.Severity}: ${group.map(({ Node }) => Node).join(", ")}${rest}`,
  );
}

import { getErrorMessage } from "../../base/error.ts";
import { times } from "../../model/shared/limit.ts";
import { Leader, type Timer } from "./stall/leader.ts";
import { type RequestKind, requestKinds } from "./stall/requests.ts";

/*
 * Sends the largest request of each kind to a manager in this process, and prints the longest stall of its event loop
 * and the longest delay of a small concurrent write.
 * Usage: npm run bench:stall -- [WORD…] [clock=cpu]. Words select kinds by name. `clock=cpu` counts only the CPU time of
 * the main thread, for a host that has other work.
 */

const args = process.argv.slice(2);
const words = args.filter((arg) => arg !== "clock=cpu");
const kinds = requestKinds.filter(({ name }) => words.length === 0 || words.some((word) => name.includes(word)));
const now: Timer = args.includes("clock=cpu") ? readCpuMs : () => performance.now();

// On a busy host, a request would otherwise time out before its work has been measured.
if (now === readCpuMs) Object.assign(times, { requestMs: 600_000 });
if (kinds.length === 0) {
  console.error(`skein: no kind of request matches; available: ${requestKinds.map(({ name }) => name).join("; ")}`);
  process.exit(1);
}
console.log(
  "| Request | Limit | Stall at a tenth | Stall at the limit | Write delay at the limit | All requests at the limit |",
);
console.log("| --- | --: | --: | --: | --: | --: |");
for (const kind of kinds) {
  const [tenth] = await measure(kind, Math.ceil(kind.limit / 10));
  console.log(
    `| ${[kind.name, kind.limit.toLocaleString("en"), tenth, ...(await measure(kind, kind.limit))].join(" | ")} |`,
  );
}

async function measure({ send }: RequestKind, count: number): Promise<readonly string[]> {
  const leader = new Leader(now);
  try {
    await leader.start();
    const startedAt = now();
    await send(leader, count);
    await leader.waitUntilIdle();
    return [
      ...[leader.longest, leader.longestWrite].map(({ ms, step }) => `${ms.toFixed(0)} ms (${step})`),
      `${((now() - startedAt) / 1_000).toFixed(1)} s`,
    ];
  } catch (error) {
    process.exitCode = 1;
    return [`failed: ${getErrorMessage(error).trim()}`, "", ""];
  } finally {
    await leader.close();
  }
}

function readCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}

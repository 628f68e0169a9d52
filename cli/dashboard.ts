import { randomBytes } from "node:crypto";
import { fileURLToPath } from "node:url";
import { getErrorMessage } from "../base/error.ts";
import { CliError } from "../client/error.ts";
import { openDashboard } from "../dashboard/server/local.ts";
import { buildFromSource, isBuildOutdated } from "../dashboard/server/source-build.ts";
import { findUiDirectory } from "../dashboard/server/static-files.ts";
import { type Context, command } from "./command.ts";
import { boolFlag } from "./flag.ts";
import { openBrowser } from "./open-browser.ts";

export const dashboard = command({
  usage: "dashboard [OPTIONS]",
  summary: "Open the web dashboard in a browser",
  about:
    "Serve the web dashboard on localhost, using your permissions. The printed link can be used only once, to sign in one " +
    "browser. Press Ctrl-C to stop the dashboard.",
  examples: [
    ["skein dashboard", "Open the dashboard in a browser"],
    [
      "skein --context shop dashboard --no-open",
      "Print the dashboard link for another cluster, using a Docker context",
    ],
  ],
  flags: { "no-open": boolFlag("Print the link without opening a browser") },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal, signal }, values) => {
    await api.get("/version"); // Fail early if the daemon is unreachable.
    await rebuildDashboardIfNeeded({ terminal, signal });
    const uiDirectory = findUiDirectory();
    if (uiDirectory === undefined) throw new CliError("the dashboard has not been built: run 'npm run build'");
    const open = await openDashboard({
      uiDirectory,
      api,
      generateSecret: () => randomBytes(24).toString("base64url"),
    });
    terminal.printLine(`The dashboard is at ${open.link}`);
    if (values["no-open"] !== true && terminal.isInteractive) openBrowser(open.link);
    await new Promise((resolve) => signal.addEventListener("abort", resolve, { once: true }));
    await open.close();
    return 0;
  },
});

/**
 * If the CLI is running from a git clone, builds the dashboard UI when the build is missing or older than the sources.
 */
async function rebuildDashboardIfNeeded({ terminal, signal }: Pick<Context, "terminal" | "signal">): Promise<void> {
  const root = fileURLToPath(new URL("../", import.meta.url));
  if (!isBuildOutdated(root)) return;
  terminal.warn("Building the dashboard from source. This takes a few seconds.\n");
  try {
    await buildFromSource(root, signal);
  } catch (error) {
    signal.throwIfAborted();
    const message = `failed to build the dashboard: ${getErrorMessage(error).trim()}`;
    if (findUiDirectory() === undefined) throw new CliError(message);
    terminal.warn(`Warning: ${message}\nThe previous build is served instead.\n`);
  }
}

import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { openDashboard } from "../dashboard/server/local.ts";
import { findUiDirectory } from "../dashboard/server/static-files.ts";
import { command } from "./command.ts";
import { CliError } from "./error.ts";
import { boolFlag } from "./flag.ts";

export const dashboard = command({
  usage: "dashboard [OPTIONS]",
  summary: "Open the web dashboard in a browser",
  about:
    "Serve the web dashboard on localhost, using your permissions. The printed link can be used only once, to sign in one " +
    "browser. Press Ctrl-C to stop the dashboard.",
  examples: [
    ["skein dashboard", "Open the dashboard in a browser"],
    ["skein --context shop dashboard --no-open", "Print the dashboard link for the cluster of a Docker context"],
  ],
  flags: { "no-open": boolFlag("Print the link without opening a browser") },
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal, signal }, values) => {
    await api.get("/version"); // Fail early if the daemon is unreachable.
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
 * Tries to open the link in a browser. Failures are ignored, because the user can open the printed link manually or
 * through a tunnel.
 */
function openBrowser(link: string): void {
  const program = process.platform === "darwin" ? "open" : "xdg-open";
  const browser = spawn(program, [link], { stdio: "ignore", detached: true });
  browser.on("error", () => undefined);
  browser.unref();
}

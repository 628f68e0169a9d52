import { spawn } from "node:child_process";

/**
 * Tries to open the link in a browser. Failures are ignored, because the user can open the printed link manually or
 * through a tunnel.
 */
export function openBrowser(link: string): void {
  const program = process.platform === "darwin" ? "open" : "xdg-open";
  const browser = spawn(program, [link], { stdio: "ignore", detached: true });
  browser.on("error", () => undefined);
  browser.unref();
}

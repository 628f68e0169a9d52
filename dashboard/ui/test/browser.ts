import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { type Browser, chromium } from "playwright-core";

const names = ["chromium", "chromium-browser", "google-chrome"];

/** Returns the path of the installed Chromium. Throws if it is not found. */
export function findChromium(): string {
  const directories = (process.env["PATH"] ?? "").split(delimiter);
  const executablePath = names
    .flatMap((name) => directories.map((directory) => join(directory, name)))
    .find(existsSync);
  if (executablePath === undefined) throw new Error(`none of ${names.join(", ")} is on the PATH`);
  return executablePath;
}

/** Starts Chromium in headless mode. */
export async function startBrowser(executablePath = findChromium()): Promise<Browser> {
  // Stops Chromium from checking for updates and contacting its vendor at startup.
  const args = ["--disable-background-networking", "--disable-component-update", "--disable-quic", "--disable-sync"];
  return await chromium.launch({ executablePath, args: [...args, "--no-first-run"] });
}

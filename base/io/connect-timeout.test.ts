import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { addressAttemptTimeoutMs } from "../connect-timeout.ts";

const printTimeoutAtExit = `import net from "node:net";
process.on("exit", () => console.error("timeout: " + net.getDefaultAutoSelectFamilyAttemptTimeout()));`;

test.each(["cli", "daemon"])("the %s process waits for a slow handshake on every connection", async (program) => {
  const main = `${import.meta.dirname}/../../${program}/main.ts`;
  const preload = `data:text/javascript,${encodeURIComponent(printTimeoutAtExit)}`;
  const { stderr } = await promisify(execFile)(process.execPath, ["--import", preload, main, "--version"]);
  expect(stderr).toContain(`timeout: ${addressAttemptTimeoutMs}`);
});

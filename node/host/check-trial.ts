import { probeHost } from "./check.ts";

// deploy/try/entrypoint.sh runs this check before the lab starts. Otherwise, each node would fail later, with advice for
// a real server.

const missing = (await probeHost()).filter(({ isFatal }) => isFatal);
if (missing.length > 0) {
  console.error(
    [
      "skein: the kernel that runs Docker lacks options that Skein requires:",
      ...missing.map(({ text }) => `  - ${text}`),
      "With Docker Desktop, you cannot change the options of that kernel. Update Docker Desktop, or run this command",
      "in a Debian or Ubuntu VM that has Docker Engine, for example with Multipass, Lima or UTM.",
    ].join("\n"),
  );
  process.exitCode = 1;
}

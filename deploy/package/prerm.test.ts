import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";

/** The first manager is the host from which the package is removed. */
test.each([
  [["Leader"], 0],
  [["Leader", "Reachable"], 1],
  [["Leader", "Reachable (no vote)"], 1],
  [["Reachable (no vote)", "Leader"], 0],
  [["Reachable", "Leader", "Reachable"], 0],
  [["Reachable", "Leader", "Unreachable"], 1],
])("the removal of the first of the managers %j exits with code %i", (managers, code) => {
  const directory = mkdtempSync(`${tmpdir()}/skein-prerm-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const rows = managers.map((status, index) => `${index === 0} ${status}`).join("\n");
  for (const [name, body] of Object.entries({ systemctl: "", skein: `echo '${rows}'` }))
    writeFileSync(`${directory}/${name}`, `#!/bin/sh\n${body}\n`, { mode: 0o755 });
  const script = readFileSync(`${import.meta.dirname}/debian/prerm`, "utf8").replace("/run/systemd/system", directory);
  const env = { PATH: `${directory}:/usr/bin:/bin` };
  const { status, stderr } = spawnSync("sh", ["-c", script, "prerm", "remove"], { env, encoding: "utf8" });
  expect([status, stderr.includes("loss of quorum")]).toEqual([code, code === 1]);
});

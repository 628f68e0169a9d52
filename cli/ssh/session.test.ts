import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { startSession } from "./session.ts";

test("names the cause when the login shell is tcsh", async () => {
  const directory = mkdtempSync(`${tmpdir()}/skein-tcsh-`);
  onTestFinished(() => rmSync(directory, { recursive: true }));
  // This is how tcsh responds to a quoted argument that contains a newline.
  const script = `#!/bin/sh\necho "Unmatched '''." >&2\necho "elif: Command not found." >&2\nexit 1\n`;
  writeFileSync(`${directory}/ssh`, script, { mode: 0o755 });
  const { started } = startSession({ host: "w2" }, `${directory}/control`, ["true"], { PATH: directory });
  await expect(started).rejects.toThrow("the login shell is csh or tcsh");
});

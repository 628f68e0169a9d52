import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { oldestPeerVersion } from "../model/shared/supported-versions.ts";
import { requireSupportedManagers } from "../node/certificates/manager-version.ts";
import { getStatePaths, readIdentity } from "../node/state/identity.ts";
import { parseStateFile } from "../worker/io/state/state-file.ts";

/**
 * Throws PRECONDITION if this node was upgraded while another running manager is too old. The check passes only once for
 * each upgrade. Otherwise, a forgotten manager that returns would prevent every other node from restarting.
 */
export async function checkUpgrade(stateDir: string): Promise<void> {
  const read = (path: string): Promise<string> => readFile(path, "utf8").catch(() => "");
  const marker = join(stateDir, "cache", "checked-peer-version");
  if ((await read(marker)) === oldestPeerVersion) return;
  const identity = await readIdentity(stateDir);
  if (identity !== undefined) {
    const saved = parseStateFile(await read(join(getStatePaths(stateDir).worker, "worker.json")))?.managers ?? [];
    const others = [...new Set([...saved, ...identity.managers])].filter(
      (other) => other !== identity.advertiseAddress,
    );
    await requireSupportedManagers(others, identity.root);
  }
  // On a full disk, the next start repeats the check.
  await mkdir(dirname(marker), { recursive: true })
    .then(() => writeFile(marker, oldestPeerVersion))
    .catch(() => undefined);
}

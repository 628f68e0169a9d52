import { compareVersions } from "./release.ts";
import { version } from "./version.ts";

/** The oldest minor version that can run in one cluster with this version. */
export const oldestPeerVersion = "0.3";

/** The builds that report no version precede the first release. */
export const unreportedVersion = "0.1.0";

export function isTooOld(peerVersion: string): boolean {
  return compareVersions(peerVersion.split(".").slice(0, 2).join("."), oldestPeerVersion) < 0;
}

/** Explains the upgrade path. `peerVersion` is undefined if the peer is only known to be too old. */
export function describeTooOld(peer: string, peerVersion?: string): string {
  const found = peerVersion === undefined ? `a version of Skein before ${oldestPeerVersion}` : `Skein ${peerVersion}`;
  return `${peer} runs ${found}, which does not work with ${version}: upgrade the CLI and all nodes to ${oldestPeerVersion} first`;
}

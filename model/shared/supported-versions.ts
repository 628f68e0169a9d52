import { compareVersions } from "../../base/release.ts";
import { version } from "../../base/version.ts";

/** The oldest minor version that can run in one cluster with this version. */
export const oldestPeerVersion = "0.4";
const newestPeerVersion = "0.6";

/** Compares only the major and minor numbers, because patch releases change no formats. False if either is no version. */
export function isOlderMinor(left: string, right: string = version): boolean {
  if (![left, right].every((text) => /^\d+\.\d+/.test(text))) return false;
  const toMinor = (text: string): string => text.split(".").slice(0, 2).join(".");
  return compareVersions(toMinor(left), toMinor(right)) < 0;
}

/** Returns the upgrade path if the peer is too old or too new. A peer that reports no version is too old. */
export function findVersionProblem(peer: string, peerVersion: string | undefined): string | undefined {
  const found = peerVersion === undefined ? `a version of Skein before ${oldestPeerVersion}` : `Skein ${peerVersion}`;
  const problem = `${peer} runs ${found}, which does not work with ${version}`;
  if (peerVersion === undefined || isOlderMinor(peerVersion, oldestPeerVersion))
    return `${problem}: upgrade the CLI and all nodes to ${oldestPeerVersion} first, by one minor version at a time`;
  return isOlderMinor(newestPeerVersion, peerVersion)
    ? `${problem}: upgrade the CLI and all nodes to ${newestPeerVersion} first, by one minor version at a time`
    : undefined;
}

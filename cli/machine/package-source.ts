import { homedir } from "node:os";
import { join } from "node:path";
import { compareVersions, isReleaseVersion, type ReleaseSettings } from "../../base/release.ts";
import { releaseSettings } from "../../base/release-settings.ts";
import { version as cliVersion } from "../../base/version.ts";
import { CliError } from "../../client/error.ts";
import type { Context } from "../command.ts";
import { stringFlag, stringListFlag } from "../flag.ts";
import { createProblemsError, isSupportedArchitecture } from "./checks.ts";
import type { Machine } from "./facts.ts";
import { findPackages, type Package, type PackageCatalog } from "./package.ts";
import { fetchReleasePackage } from "./release.ts";
import { getCliMessage, type Session } from "./session.ts";

export const packageFlag = stringListFlag(
  "Skein's Debian package, or a directory of packages (default $SKEIN_PACKAGE, or else download the release)",
  { placeholder: "path" },
);
export const versionFlag = stringFlag("Download this version of Skein (default: the version of this CLI)");

export interface PackageNeeds {
  readonly machines: readonly Machine[];
  /** The version of the cluster that the machines join. Empty if the cluster does not report it. */
  readonly clusterVersion?: string | undefined;
  /** Whether the machines are nodes, which must not be downgraded by accident. */
  readonly isUpgrade?: boolean;
}

/** Provides the packages for hosts that have been inspected. */
export type PackageSource = (needs: PackageNeeds) => Promise<PackageCatalog>;

/** Uses --package, then SKEIN_PACKAGE, then the release. A build without a release URL searches the current directory. */
export function selectPackageSource(
  { directory, environment }: Pick<Context, "directory" | "environment">,
  session: Session,
  flags: { readonly package: readonly string[]; readonly version?: string | undefined },
  { url: defaultUrl, publicKeys }: ReleaseSettings = releaseSettings,
): PackageSource {
  const paths =
    flags.package.length > 0 ? flags.package : [environment["SKEIN_PACKAGE"] ?? ""].filter((path) => path !== "");
  const url = environment["SKEIN_RELEASE_URL"] || defaultUrl;
  if (flags.version !== undefined) checkVersionFlag(flags.version, paths, url);
  if (paths.length > 0 || url === "") {
    const catalog = findPackages(directory, paths);
    return async () => catalog;
  }
  if (publicKeys.length === 0)
    throw new CliError(
      "this build of skein has no keys to verify a release with. Use --package, or unset SKEIN_RELEASE_URL",
    );
  if (!/^https?:$/.test(URL.parse(url)?.protocol ?? ""))
    throw new CliError("invalid SKEIN_RELEASE_URL: expected an http:// or https:// URL");
  const cacheHome = environment["XDG_CACHE_HOME"] || join(environment["HOME"] || homedir(), ".cache");
  const settings = { url, publicKeys, cacheDirectory: join(cacheHome, "skein/packages") };

  return async (needs) => {
    const catalog = new Map<string, Package>();
    const architectures = new Set(
      needs.machines.map(({ facts }) => facts.architecture).filter(isSupportedArchitecture),
    );
    for (const architecture of architectures) {
      const version = flags.version ?? selectVersion(needs);
      const found = await fetchReleasePackage(session, { ...settings, version, architecture }).catch(getCliMessage);
      if (typeof found === "string") throw new CliError(`Skein ${version}: ${found}`);
      catalog.set(architecture, found);
    }
    return catalog;
  };
}

/** Gets the packages. If that fails, reports the failure together with the problems that were found before. */
export async function resolvePackages(
  source: PackageSource,
  needs: PackageNeeds,
  problems: readonly string[],
): Promise<PackageCatalog> {
  const catalog = await source(needs).catch(getCliMessage);
  if (typeof catalog !== "string") return catalog;
  throw createProblemsError([...problems, catalog]);
}

function checkVersionFlag(version: string, paths: readonly string[], url: string): void {
  if (!isReleaseVersion(version))
    throw new CliError(`invalid --version "${version}": specify a version such as 1.2.3 or 1.2.3-rc.1`, 125);
  if (paths.length > 0)
    throw new CliError("conflicting options: --version cannot be used with --package or SKEIN_PACKAGE", 125);
  if (url === "") throw new CliError("invalid --version: this build of skein has no release URL. Use --package", 125);
}

function selectVersion({ machines, clusterVersion, isUpgrade }: PackageNeeds): string {
  if (clusterVersion !== undefined) {
    if (isReleaseVersion(clusterVersion)) return clusterVersion;
    throw new CliError(
      "the cluster does not run a released version. Upgrade it first, or pass its package with --package",
    );
  }
  const newer = machines.find(({ facts }) => facts.version !== "" && compareVersions(facts.version, cliVersion) > 0);
  if (isUpgrade !== true || newer === undefined) return cliVersion;
  throw new CliError(
    `${newer.facts.hostname}: the node runs ${newer.facts.version}, which is newer than this CLI. Upgrade the CLI, or downgrade the cluster with --version ${cliVersion}`,
  );
}

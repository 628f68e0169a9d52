/** Returns the directories of the npm packages that contain these files. */
export function findPackageDirectories(files: Iterable<string>): readonly string[] {
  const directories = [...files].map((file) => /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/.exec(file)?.[0]);
  return [...new Set(directories)].filter((directory) => directory !== undefined).sort();
}

export interface BundledPackage {
  /** The content of the package's package.json. */
  readonly manifest: string;
  /** The contents of the package's license and notice files. */
  readonly licenses: readonly string[];
}

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
  readonly author?: string | { readonly name: string };
}

/** Returns the license texts of all bundled packages, which must be distributed with the code. */
export function formatNotices(packages: readonly BundledPackage[]): string {
  const parts = packages.map(({ manifest, licenses }) => {
    const metadata = JSON.parse(manifest) as Manifest; // The cast follows npm's package.json format.
    const texts = licenses.length > 0 ? licenses : [generateLicenseNotice(metadata)];
    return `${[`${metadata.name} ${metadata.version}`, ...texts.map((text) => text.trim())].join("\n\n")}\n`;
  });
  return parts.join(`\n${"-".repeat(80)}\n\n`);
}

/** Generates a notice for a package that declares a license but ships no license file. */
function generateLicenseNotice({ name, license, author }: Manifest): string {
  if (license === undefined) throw new Error(`cannot bundle ${name}: the package declares no license`);
  const holder = typeof author === "object" ? author.name : author;
  return `License: ${license}${holder === undefined ? "" : `\nCopyright (c) ${holder}`}`;
}

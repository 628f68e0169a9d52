/** Returns the directories of the npm packages that contain these files. */
export function packageFolders(files: Iterable<string>): readonly string[] {
  const folders = [...files].map((file) => /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/.exec(file)?.[0]);
  return [...new Set(folders)].filter((folder) => folder !== undefined).sort();
}

export interface Bundled {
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
export function notices(packages: readonly Bundled[]): string {
  const parts = packages.map(({ manifest, licenses }) => {
    const about = JSON.parse(manifest) as Manifest; // The cast follows npm's package.json format.
    const texts = licenses.length > 0 ? licenses : [unwritten(about)];
    return `${[`${about.name} ${about.version}`, ...texts.map((text) => text.trim())].join("\n\n")}\n`;
  });
  return parts.join(`\n${"-".repeat(80)}\n\n`);
}

/** Generates a notice for a package that declares a license but ships no license file. */
function unwritten({ name, license, author }: Manifest): string {
  if (license === undefined) throw new Error(`cannot bundle ${name}: the package declares no license`);
  const holder = typeof author === "object" ? author.name : author;
  return `License: ${license}${holder === undefined ? "" : `\nCopyright (c) ${holder}`}`;
}

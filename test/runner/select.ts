import { isAbsolute, normalize, relative } from "node:path";
import { listNeeds, type Need } from "./needs.ts";
import { root, type Step } from "./step.ts";

/** A step that can be selected by name. Its files are appended to its command. */
export interface Part extends Step {
  /**
   * Parts of the `serial` stage run alone. `static` and `unit` parts need nothing from the host and tolerate a busy
   * CPU, so they run while the labs wait for their timeouts.
   */
  readonly stage: "static" | "unit" | "serial" | "labs" | "newest labs";
  readonly files: readonly string[];
  /** The needs of the whole part. Single files can have more. */
  readonly needs: readonly Need[];
}

export interface Catalog {
  /** The parts of `npm test`. */
  readonly main: readonly Part[];
  /** The other standard parts, which CI runs after `npm test`. */
  readonly extended: readonly Part[];
  readonly long: readonly Part[];
  readonly groups: ReadonlyMap<string, readonly Part[]>;
}

/** The parts that a command prefers: `standard` for `npm test`, and `long` for `npm run test:long`. */
export type Scope = "standard" | "long";

export function isSelfContained({ stage }: Part): boolean {
  return stage === "static" || stage === "unit";
}

export function listAllParts({ main, extended, long }: Catalog): readonly Part[] {
  return [...main, ...extended, ...long];
}

/**
 * Returns the parts that the arguments select, reduced to the selected files. The name of a group, or of a part in the
 * scope, selects nothing else. Any other argument also selects every file whose path contains it. Together with `quick`,
 * it selects only unit tests, because one directory can have hours of long tests.
 */
export function selectParts(catalog: Catalog, scope: Scope, args: readonly string[]): readonly Part[] {
  if (args.length === 0) return scope === "long" ? catalog.long : catalog.main;
  const all = listAllParts(catalog);
  const inScope = scope === "long" ? catalog.long : [...catalog.main, ...catalog.extended];
  // Some parts repeat files at a larger size or on other versions. A path selects only the first part with that file.
  const everyCandidate = [...inScope.filter(({ stage }) => stage !== "newest labs"), ...all];
  const isQuick = args.includes("quick");
  const candidates = isQuick ? (catalog.groups.get("unit") ?? []) : everyCandidate;
  const wholeParts = new Set<Part>();
  const partsByFile = new Map<string, Part>();
  for (const arg of args) {
    const named = catalog.groups.get(arg) ?? (isQuick ? inScope : all).filter(({ name }) => name === arg);
    for (const part of named) wholeParts.add(part);
    if (catalog.groups.has(arg) || named.some((part) => inScope.includes(part))) continue;
    const word = isAbsolute(arg) ? relative(root, arg) : normalize(arg);
    const matches = candidates.flatMap((part) =>
      part.files.filter((file) => file.includes(word)).map((file) => ({ file, part })),
    );
    if (arg === "" || named.length + matches.length === 0) throw new Error(describeMismatch(arg, isQuick));
    for (const { file, part } of matches) if (!partsByFile.has(file)) partsByFile.set(file, part);
  }
  return all.flatMap((part) => {
    if (wholeParts.has(part)) return [part];
    const files = part.files.filter((file) => partsByFile.get(file) === part);
    return files.length === 0 ? [] : [{ ...part, files }];
  });
}

function describeMismatch(arg: string, isQuick: boolean): string {
  const problem = `no part or ${isQuick ? "unit test" : "test"} file matches "${arg}"`;
  if (/(?<!\.(?:test|e2e|long))\.tsx?$/.test(arg)) return `${problem}. For a source file, pass its directory.`;
  return isQuick ? `${problem}. To run end-to-end or long tests, omit "quick".` : problem;
}

/** Leaves out the files that have an unmet need, or the whole part if nothing remains. */
export function fitToHost(part: Part, unmet: ReadonlySet<Need>): Part {
  const findUnmet = (file: string): readonly Need[] =>
    [...part.needs, ...listNeeds(file)].filter((need) => unmet.has(need));
  const omittedFiles = part.files.filter((file) => findUnmet(file).length > 0);
  if (omittedFiles.length === 0) return part;
  const files = part.files.filter((file) => !omittedFiles.includes(file));
  if (files.length > 0) return { ...part, files, omittedFiles };
  return { ...part, files, skipReason: () => `requires ${[...new Set(omittedFiles.flatMap(findUnmet))].join(", ")}` };
}

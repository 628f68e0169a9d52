import { openSync, readdirSync, readFileSync } from "node:fs";
import { registerHooks } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

/** These directories of a build contain none of skeind's modules. */
const unrelatedDirectories = new Set(["cli", "node_modules", "web"]);

/**
 * Opens the modules of the build in `root`, and loads them from the open files from then on. An upgrade replaces the
 * files before it restarts skeind, and a lazily loaded module of another build does not work with the modules that are
 * already loaded. Package managers never overwrite a file in place, so an open file keeps its content.
 */
export function pinProgramFiles(root: string): void {
  const descriptors = new Map(listModules(root).map((path) => [pathToFileURL(path).href, openSync(path, "r")]));
  registerHooks({
    resolve(specifier, context, nextResolve) {
      const url = specifier.startsWith(".") ? URL.parse(specifier, context.parentURL)?.href : undefined;
      if (url === undefined || !descriptors.has(url)) return nextResolve(specifier, context);
      return { url, format: "commonjs", shortCircuit: true };
    },
    load(url, context, nextLoad) {
      const descriptor = descriptors.get(url);
      if (descriptor === undefined) return nextLoad(url, context);
      // Reading into a buffer would add 5 MB to an idle daemon. This path also opens a deleted file, at position 0.
      return { source: readFileSync(`/proc/self/fd/${descriptor}`, "utf8"), format: "commonjs", shortCircuit: true };
    },
  });
}

function listModules(root: string): readonly string[] {
  return readdirSync(root, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && !unrelatedDirectories.has(entry.name))
    .flatMap(({ name }) =>
      readdirSync(join(root, name), { recursive: true, encoding: "utf8" }).map((path) => join(root, name, path)),
    )
    .filter((path) => path.endsWith(".cjs"));
}

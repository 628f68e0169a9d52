import { fileURLToPath } from "node:url";
import { defineConfig } from "vite";

const source = (path: string): string => fileURLToPath(new URL(`src/${path}`, import.meta.url));

/** The pages run the code of `skein stack deploy`. These stand in for the little that it takes from Node. */
const alias = {
  "node:net": source("node/net.ts"),
  "node:path/posix": fileURLToPath(import.meta.resolve("pathe")),
  "node:timers/promises": source("node/timers.ts"),
  "node:util": source("node/util.ts"),
};

/** Vite would put an empty module in place of any other, and the page would fail when somebody deploys. */
function refuseNode(name: string, importer = ""): undefined {
  if (name.startsWith("node:")) throw new Error(`${importer} runs in browsers, too, and cannot import ${name}`);
}

/** `npm run build` puts the pages into dist/skein/web, from where `skein dashboard` serves them. */
export default defineConfig({
  root: fileURLToPath(new URL(".", import.meta.url)),
  resolve: { alias },
  plugins: [{ name: "refuse-node", enforce: "pre", resolveId: refuseNode }],
  build: {
    outDir: fileURLToPath(new URL("../dist/skein/web", import.meta.url)),
    emptyOutDir: true,
    target: "es2022",
    // For older browsers light-dark() would be rewritten to follow the system alone, and not the theme that the user chooses.
    cssTarget: ["chrome123", "firefox120", "safari17.5"],
    // Nothing is inlined: the pages' content policy takes no data in place of files.
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
  },
});

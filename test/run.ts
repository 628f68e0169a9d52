import { runTests } from "./runner/main.ts";

await runTests("standard");

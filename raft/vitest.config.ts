import { defineConfig } from "vitest/config";

// Runs only this package's tests: `npm test -w raft-ts`.
export default defineConfig({
  test: {
    include: ["**/*.test.ts"],
    exclude: ["**/node_modules/**", "dist/**"],
    testTimeout: 240_000,
  },
});

import { expect, test } from "vitest";
import { ResticError } from "./output.ts";

test("says how to continue when restic cannot decrypt a blob", () => {
  const details = "cannot dump file: decrypting blob 40f6 failed: ciphertext verification failed";
  expect(new ResticError("dump", 2, details).message).toMatch(
    /verification failed; the repository is damaged: .*--backup/,
  );
  expect(new ResticError("dump", 1, "connection refused").message).not.toContain("damaged");
});

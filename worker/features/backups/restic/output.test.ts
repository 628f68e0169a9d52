import { expect, test } from "vitest";
import { ResticError } from "./output.ts";

test("says how to continue when restic cannot decrypt a blob", () => {
  const details = "cannot dump file: decrypting blob 40f6 failed: ciphertext verification failed";
  expect(new ResticError("dump", 2, details).message).toMatch(
    /verification failed; the repository is damaged: .*--backup/,
  );
  expect(new ResticError("dump", 1, "connection refused").message).not.toContain("damaged");
});

test("says how to continue when a data file is missing from the repository", () => {
  const details = "ignoring error for /_data/big: StreamPack: file does not exist";
  expect(new ResticError("restore", 1, details).message).toContain("the repository is damaged");
});

import { expect, test } from "vitest";
import { validateServiceSpec } from "../../model/parse/service-check.ts";
import { nodeCases, refusedCases, takenCases } from "./test/field-bounds.ts";
import { parsedCase } from "./test/parsed-case.ts";

test.each([...takenCases, ...nodeCases])("accepts a service with $what", (field) => {
  expect(() => validateServiceSpec(parsedCase(field))).not.toThrow();
});

test.each(refusedCases)("rejects a service with $what", (field) => {
  expect(() => validateServiceSpec(parsedCase(field))).toThrow(expect.objectContaining({ http: 400 }));
});

import { expect, test } from "vitest";
import { findPackageDirectories, formatNotices } from "./notices.ts";

test("lists each bundled npm package once", () => {
  const files = ["/a/base/error.ts", "/a/node_modules/yaml/x.js", "/a/node_modules/yaml/y.js", "\0rolldown/runtime.js"];
  const nested = ["/a/node_modules/@grpc/grpc-js/build/z.js", "/a/node_modules/fastify/node_modules/semver/index.js"];
  expect(findPackageDirectories([...files, ...nested])).toEqual([
    "/a/node_modules/@grpc/grpc-js",
    "/a/node_modules/fastify/node_modules/semver",
    "/a/node_modules/yaml",
  ]);
});

test("includes the license name and license texts of every package", () => {
  const manifest = (more: object): string => JSON.stringify({ name: "some", version: "1.2.3", ...more });
  expect(formatNotices([{ manifest: manifest({}), licenses: ["MIT License\n\nCopyright A\n", "Notice"] }])).toBe(
    "some 1.2.3\n\nMIT License\n\nCopyright A\n\nNotice\n",
  );
  const named = { manifest: manifest({ license: "MIT", author: { name: "B" } }), licenses: [] };
  expect(formatNotices([named, named])).toMatch(/^some 1\.2\.3\n\nLicense: MIT\nCopyright \(c\) B\n\n-+\n\nsome/);
  expect(() => formatNotices([{ manifest: manifest({}), licenses: [] }])).toThrow(
    "cannot bundle some: the package declares no license",
  );
});

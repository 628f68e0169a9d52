import { expect, test } from "vitest";
import { parseServiceSpec } from "../parse/service-spec.ts";
import { bindAuthToRegistry, isSameRegistry } from "./registry-auth.ts";

const spec = (Image: string) => parseServiceSpec({ Name: "web", TaskTemplate: { ContainerSpec: { Image } } });

test.each([
  ["nginx", "docker.io/library/nginx:2", true],
  ["team/app", "index.docker.io/team/app", true],
  ["localhost/app", "app", false],
  ["registry:5000/app", "app", false],
  ["Registry/app", "app", false],
])("detects whether two images use the same registry (%s, %s, same: %s)", (left, right, isSame) => {
  expect(isSameRegistry(spec(left), spec(right))).toBe(isSame);
});

const encoded = (text: string) => Buffer.from(text).toString("base64url");

test("encodes credentials as padded base64url after adding the registry name", () => {
  const bound = bindAuthToRegistry(encoded(String.raw`{"password":"???>>>\u20ac"}`), spec("web"));
  expect(bound).toMatch(/^[\w-]+={0,2}$/);
  expect(bound.length % 4).toBe(0);
  expect(JSON.parse(Buffer.from(bound, "base64url").toString()).password).toBe("???>>>€");
});

test.each(["", "no base64!", encoded("{ }"), encoded("null"), encoded('["a"]')])(
  "leaves a value unchanged when it does not contain valid credentials: %j",
  (auth) => {
    expect(bindAuthToRegistry(auth, spec("web"))).toBe(auth);
  },
);

import { expect, test } from "vitest";
import { getDeployRequests } from "../test/every-key.ts";
import { getCompletions } from "./completion.ts";

const deploy = (keys: object, more: object = {}): ReturnType<typeof getDeployRequests> =>
  getDeployRequests({ services: { web: { image: "web", "x-skein": keys, ...more } } });

test("converts the checks to labels", () => {
  const requests = JSON.stringify(deploy({ ready: { tcp: 5432 }, primary: { command: ["test", "a b"] } }));
  expect(requests).toContain('"skein.ready.tcp":"5432"');
  expect(requests).toContain(`"skein.primary.command":${JSON.stringify('["test","a b"]')}`);
});

test.each([
  [{ ready: ":80/ready" }, {}, 'x-skein.ready: must be a mapping such as {http: ":8080/ready"}'],
  [{ ready: { intervall: "1s" } }, {}, "x-skein.ready.intervall: unknown key (did you mean interval?)"],
  [{ primary: { http: "/primary" } }, {}, 'x-skein: label skein.primary.http: "/primary" is not a port'],
  [{ ready: { tcp: 80 } }, { deploy: { mode: "replicated-job" } }, "a job cannot have checks"],
])("reports the location of the invalid check %j", (keys, more, message) => {
  expect(deploy(keys, more).problems).toContain(message);
});

test.each([
  [{ release: "./migrate" }, "x-skein.release: must be a mapping such as {command: ./migrate}"],
  [{ release: ["./migrate", "up"] }, 'x-skein.release: must be a mapping such as {command: ["./migrate","up"]}'],
  [{ restart: "always" }, "x-skein.restart: must be a mapping such as {backoff: …}, with the keys backoff, max-delay"],
])("names the keys of a section that has a single value: %j", (keys, message) => {
  expect(deploy(keys).problems).toContain(message);
});

test("suggests the checks and their settings", () => {
  expect(getCompletions(["services", "web", "x-skein"], "key")).toContain("primary");
  expect(getCompletions(["services", "web", "x-skein", "ready"], "key")).toContain("command");
});

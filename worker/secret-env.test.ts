import { expect, test } from "vitest";
import { getErrorMessage } from "../base/error.ts";
import { listSecretEnvNames } from "../model/service/secret-env.ts";
import { asId } from "../model/shared/id.ts";
import type { SecretOrConfigItem, TaskItem } from "../model/task/assignment.ts";
import { renderContent } from "./file-content.ts";
import { buildContainerLabels } from "./naming.ts";
import { expandTaskSpec } from "./secret-env.ts";
import { taskWith } from "./test/sample.ts";

const node = { id: asId<"node">("node1"), hostname: "alpha", architecture: "x86_64", os: "linux" };
const Secrets = [{ File: { Name: "key", UID: "0", GID: "0", Mode: 0o444 }, SecretID: "s1", SecretName: "key-v2" }];
const taskOf = (...Env: string[]): TaskItem => taskWith("t1", { Env, Secrets });

function secretOf(data: string | Buffer): SecretOrConfigItem {
  return { kind: "secret", id: "s1", name: "key-v2", data: Buffer.from(data).toString("base64") };
}

function expand(template: string, secret: SecretOrConfigItem): string | undefined {
  return expandTaskSpec(taskOf(`A=${template}`), node, new Map([["secret/s1", secret]])).ContainerSpec.Env?.[0];
}

function getError(template: string, secret: SecretOrConfigItem): string {
  try {
    return `no error: ${expand(template, secret)}`;
  } catch (error) {
    return getErrorMessage(error);
  }
}

test.each([
  ['{{secret "key"}}', "opal", "opal"],
  ['db://{{.Task.Slot}}:{{ "key" | secret }}@db', "opal", "db://1:opal@db"],
  ['{{secret "key"}}', "opal\n", "opal"],
  ['{{secret "key"}}', "opal\r\n", "opal"],
  ['{{secret "key"}}', " a=\nb \n\n", " a=\nb \n"],
  ['{{secret "key"}}', "Gen\u00e8ve", "Gen\u00e8ve"],
  ['{{secret "key"}}', "{{.Node.ID}}", "{{.Node.ID}}"],
])("expands %s with the secret %j", (template, data, value) => {
  expect(expand(template, secretOf(data))).toBe(`A=${value}`);
});

test("expands a secret that is itself a template", () => {
  expect(expand('{{secret "key"}}', { ...secretOf("on {{.Node.Hostname}}"), template: true })).toBe("A=on alpha");
});

test.each([
  ["opal\0", "the value contains a NUL byte"],
  [Buffer.from([...Buffer.from("opal"), 0xff]), "secret key-v2 is not UTF-8 text"],
  ["opal".repeat(32 * 1024), "the value is larger than 128 KiB"],
])(
  "rejects a value that the container runtime cannot accept, and keeps the value out of the error (%#)",
  (data, reason) => {
    const error = getError('{{secret "key"}}', secretOf(data));
    expect(error).toContain(`expanding Env A failed: ${reason}`);
    expect(error).not.toContain("opal");
  },
);

test("accepts the largest value that Linux allows in an environment variable", () => {
  expect(expand('{{secret "key"}}', secretOf("x".repeat(128 * 1024 - 3)))).toHaveLength(128 * 1024 - 1);
});

test("hides a template error that could reveal the secret", () => {
  expect(getError('{{secret (secret "key")}}', secretOf("opal"))).toMatch(
    /expanding Env A failed: template: the error is hidden, because it could contain a secret$/,
  );
});

test("throws NOT_FOUND until the node has received the secret", () => {
  expect(() => expandTaskSpec(taskOf('A={{secret "key"}}'), node, new Map())).toThrow("secret key-v2 not found");
});

test("rejects a config that reads a secret environment variable", () => {
  const config = { ...secretOf('{{env "A"}}'), kind: "config", template: true } as const;
  expect(() => renderContent(config, taskOf('A={{secret "key"}}'), node, new Map())).toThrow("A includes a secret");
});

test("lists only the environment variables whose template calls the `secret` function", () => {
  const Env = ['A={{secret "key"}}', "B={{.Node.ID}}-secret", 'C={{index .Service.Labels "secret"}}', "D={{secret"];
  expect(listSecretEnvNames({ Env })).toEqual(["A"]);
  expect(buildContainerLabels(taskOf(...Env), node.id)).toMatchObject({ "skein.secret-env": '["A"]' });
  expect(buildContainerLabels(taskOf("A=1"), node.id)).not.toHaveProperty(["skein.secret-env"]);
});

import { expect, test } from "vitest";
import { SkeinError } from "../shared/error.ts";
import { validateServiceSpec } from "./service-check.ts";
import { parseServiceSpec } from "./service-spec.ts";

type Loose = Record<string, unknown>;
const task = (overrides: Loose): Loose => ({
  Name: "web",
  TaskTemplate: { ContainerSpec: { Image: "busybox" }, ...overrides },
});
const container = (overrides: Loose): Loose => task({ ContainerSpec: { Image: "busybox", ...overrides } });
const file = (Name: string): Loose => ({ Name, UID: "0", GID: "0", Mode: 292 });

/**
 * Specs that must be rejected. If they were accepted, a node would have to ignore part of the spec or reject every
 * task.
 */
const invalidSpecs: readonly (readonly [what: string, spec: Loose, text: string])[] = [
  [
    "a template with an unknown field",
    container({ Env: ["A={{.Task.Nothing}}"] }),
    "expanding Env A failed: template: can't evaluate field Nothing",
  ],
  [
    "an unclosed template action",
    container({ Hostname: "{{.Task.ID" }),
    "expanding Hostname failed: template: unclosed",
  ],
  [
    "mount targets that collide after template expansion",
    container({
      Mounts: [
        { Type: "tmpfs", Target: "/{{.Service.Name}}" },
        { Type: "tmpfs", Target: "/web" },
      ],
    }),
    "ContainerSpec: duplicate mount point: /web",
  ],
  [
    "an unknown seccomp mode",
    container({ Privileges: { Seccomp: { Mode: "strict" } } }),
    'Privileges.Seccomp.Mode: "strict" is not one of default, unconfined, custom',
  ],
  [
    "an unknown apparmor mode",
    container({ Privileges: { AppArmor: { Mode: "custom" } } }),
    'Privileges.AppArmor.Mode: "custom" is not one of default, disabled',
  ],
  [
    "custom seccomp mode without a profile",
    container({ Privileges: { Seccomp: { Mode: "custom" } } }),
    'Seccomp.Profile must be set if and only if Seccomp.Mode is "custom"',
  ],
  [
    "a seccomp profile without custom mode",
    container({ Privileges: { Seccomp: { Profile: "e30=" } } }),
    'Seccomp.Profile must be set if and only if Seccomp.Mode is "custom"',
  ],
  [
    "a seccomp profile that is not base64",
    container({ Privileges: { Seccomp: { Mode: "custom", Profile: "{}" } } }),
    "Seccomp.Profile must be standard base64",
  ],
  [
    "a hosts entry without a hostname",
    container({ Hosts: ["10.0.0.1"] }),
    'ContainerSpec: invalid Hosts entry "10.0.0.1": must be "IP name …"',
  ],
  [
    "a nameserver given as a hostname",
    container({ DNSConfig: { Nameservers: ["9.9.9.9", "::1", "dns.lan"] } }),
    'ContainerSpec: invalid DNSConfig.Nameservers entry "dns.lan": must be an IP address',
  ],
  [
    "an out-of-range tmpfs mode",
    container({ Mounts: [{ Type: "tmpfs", Target: "/x", TmpfsOptions: { Mode: 0o10000 } }] }),
    "ContainerSpec: invalid mount /x: TmpfsOptions.Mode cannot be more than 07777",
  ],
  [
    "swap without a memory limit",
    task({ Resources: { SwapBytes: 5 } }),
    "TaskSpec: Resources.SwapBytes needs Resources.Limits.MemoryBytes",
  ],
  [
    "negative swap",
    task({ Resources: { Limits: { MemoryBytes: 6291456 }, SwapBytes: -2 } }),
    "TaskSpec: Resources.SwapBytes cannot be less than -1",
  ],
  [
    "out-of-range swappiness",
    task({ Resources: { MemorySwappiness: 101 } }),
    "TaskSpec: Resources.MemorySwappiness must be between -1 and 100",
  ],
  [
    "a memory limit that Swarm accepts but the engine rejects",
    task({ Resources: { Limits: { MemoryBytes: 5242880 } } }),
    "invalid memory value 5242880: Must be at least 6MiB (Resources.Limits.MemoryBytes)",
  ],
  [
    "a PID limit below -1",
    task({ Resources: { Limits: { Pids: -2 } } }),
    "TaskSpec: Resources.Limits.Pids cannot be negative, except for -1",
  ],
  [
    "an unknown stop signal",
    container({ StopSignal: "SIGNONSENSE" }),
    'ContainerSpec: invalid StopSignal "SIGNONSENSE": must be a signal name or number, such as SIGTERM or 15',
  ],
  [
    "an overlong value, which the error truncates",
    container({ Dir: "a".repeat(5000) }),
    `invalid Dir "${"a".repeat(100)}…": must be an abs`,
  ],
  ["an out-of-range signal number", container({ StopSignal: "65" }), 'invalid StopSignal "65"'],
  [
    "Windows-only isolation",
    container({ Isolation: "hyperv" }),
    'ContainerSpec: Isolation "hyperv" needs Windows nodes, which are not supported',
  ],
  [
    "a hosts entry with the name before the address",
    container({ Hosts: ["db 10.0.0.1"] }),
    'invalid Hosts entry "db 10.0.0.1": must be "IP name …", starting with an IP address or host-gateway',
  ],
  [
    "a hostname that is too long after template expansion",
    container({ Hostname: "{{.Service.Name}}".repeat(22) }),
    'ContainerSpec: invalid Hostname "webweb',
  ],
  [
    "a mount at the same path as a secret",
    container({
      Mounts: [{ Type: "tmpfs", Target: "/run//secrets/x/" }],
      Secrets: [{ SecretID: "1", SecretName: "a", File: file("x") }],
    }),
    "ContainerSpec: duplicate mount point: /run/secrets/x",
  ],
  [
    "a config at the same path as a secret",
    container({
      Configs: [{ ConfigID: "1", ConfigName: "a", File: file("/run/secrets/x") }],
      Secrets: [{ SecretID: "1", SecretName: "a", File: file("x") }],
    }),
    "ContainerSpec: duplicate mount point: /run/secrets/x",
  ],
  [
    "two secrets whose paths are equal after normalization",
    container({
      Secrets: ["x", "/run/secrets/./x"].map((name) => ({ SecretID: name, SecretName: name, File: file(name) })),
    }),
    "secret references 'x' and '/run/secrets/./x' have a conflicting target",
  ],
  [
    "a config that targets the root directory",
    container({ Configs: [{ ConfigID: "1", ConfigName: "a", File: file("/") }] }),
    "malformed config reference 'a': File.Name must be the path of a file: /",
  ],
  [
    "a non-numeric secret UID",
    container({ Secrets: [{ SecretID: "1", SecretName: "a", File: { ...file("x"), UID: "root" } }] }),
    "malformed secret reference 'a': File.UID must be a number: root",
  ],
  [
    "a non-numeric config GID",
    container({ Configs: [{ ConfigID: "1", ConfigName: "a", File: { ...file("x"), GID: "wheel" } }] }),
    "malformed config reference 'a': File.GID must be a number: wheel",
  ],
  [
    "an out-of-range file mode",
    container({ Configs: [{ ConfigID: "1", ConfigName: "a", File: { ...file("x"), Mode: 0o10000 } }] }),
    "malformed config reference 'a': File.Mode cannot be more than 07777",
  ],
];

test.each(invalidSpecs)("responds with 400 for %s", (_, spec, text) => {
  const validate = (): void => validateServiceSpec(parseServiceSpec(spec));
  expect(validate).toThrow(SkeinError);
  expect(validate).toThrow(expect.objectContaining({ http: 400, clientText: expect.stringContaining(text) }));
});

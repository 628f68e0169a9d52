import { expect, test } from "vitest";
import { SkeinError } from "../../base/error.ts";
import { validateServiceSpec } from "./service-check.ts";
import { parseServiceSpec } from "./service-spec.ts";

type Loose = Record<string, unknown>;
const task = (more: Loose): Loose => ({
  Name: "web",
  TaskTemplate: { ContainerSpec: { Image: "busybox" }, ...more },
});
const container = (more: Loose): Loose => task({ ContainerSpec: { Image: "busybox", ...more } });
const file = (Name: string): Loose => ({ Name, UID: "0", GID: "0", Mode: 292 });

/** Specs that a node would have to partly ignore, or for which it would reject every task. */
const invalidSpecs: readonly (readonly [what: string, spec: Loose, text: string])[] = [
  [
    "a template that a task cannot fill",
    container({ Env: ["A={{.Task.Nothing}}"] }),
    "expanding Env A failed: template: can't evaluate field Nothing",
  ],
  [
    "a template that does not end",
    container({ Hostname: "{{.Task.ID" }),
    "expanding Hostname failed: template: unclosed",
  ],
  [
    "two mounts at one place once they are expanded",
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
    "an own seccomp profile that is not there",
    container({ Privileges: { Seccomp: { Mode: "custom" } } }),
    'Seccomp.Profile must be set if and only if Seccomp.Mode is "custom"',
  ],
  [
    "a seccomp profile that nobody reads",
    container({ Privileges: { Seccomp: { Profile: "e30=" } } }),
    'Seccomp.Profile must be set if and only if Seccomp.Mode is "custom"',
  ],
  [
    "a seccomp profile in the clear",
    container({ Privileges: { Seccomp: { Mode: "custom", Profile: "{}" } } }),
    "Seccomp.Profile must be standard base64",
  ],
  [
    "a host without a name",
    container({ Hosts: ["10.0.0.1"] }),
    'ContainerSpec: invalid Hosts entry "10.0.0.1": must be "IP name …"',
  ],
  [
    "a nameserver by its name",
    container({ DNSConfig: { Nameservers: ["9.9.9.9", "::1", "dns.lan"] } }),
    'ContainerSpec: invalid DNSConfig.Nameservers entry "dns.lan": must be an IP address',
  ],
  [
    "a mode of a tmpfs beyond",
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
    "swappiness beyond",
    task({ Resources: { MemorySwappiness: 101 } }),
    "TaskSpec: Resources.MemorySwappiness must be between -1 and 100",
  ],
  [
    "little memory, which Swarm takes",
    task({ Resources: { Limits: { MemoryBytes: 5242880 } } }),
    "invalid memory value 5242880: Must be at least 6MiB (Resources.Limits.MemoryBytes)",
  ],
  [
    "no limit below -1",
    task({ Resources: { Limits: { Pids: -2 } } }),
    "TaskSpec: Resources.Limits.Pids cannot be negative, except for -1",
  ],
  [
    "a signal that is none",
    container({ StopSignal: "SIGNONSENSE" }),
    'ContainerSpec: invalid StopSignal "SIGNONSENSE": must be a signal name or number, such as SIGTERM or 15',
  ],
  ["a long value, in short", container({ Dir: "a".repeat(5000) }), `invalid Dir "${"a".repeat(100)}…": must be an abs`],
  ["a signal that nobody can send", container({ StopSignal: "65" }), 'invalid StopSignal "65"'],
  [
    "a container of another system",
    container({ Isolation: "hyperv" }),
    'ContainerSpec: Isolation "hyperv" needs Windows nodes, which are not supported',
  ],
  [
    "an address without a host",
    container({ Hosts: ["db 10.0.0.1"] }),
    'invalid Hosts entry "db 10.0.0.1": must be "IP name …", starting with an IP address or host-gateway',
  ],
  [
    "a host name that is too long once it is expanded",
    container({ Hostname: "{{.Service.Name}}".repeat(22) }),
    'ContainerSpec: invalid Hostname "webweb',
  ],
  [
    "a mount where a secret lies",
    container({
      Mounts: [{ Type: "tmpfs", Target: "/run//secrets/x/" }],
      Secrets: [{ SecretID: "1", SecretName: "a", File: file("x") }],
    }),
    "ContainerSpec: duplicate mount point: /run/secrets/x",
  ],
  [
    "a config where a secret lies",
    container({
      Configs: [{ ConfigID: "1", ConfigName: "a", File: file("/run/secrets/x") }],
      Secrets: [{ SecretID: "1", SecretName: "a", File: file("x") }],
    }),
    "ContainerSpec: duplicate mount point: /run/secrets/x",
  ],
  [
    "two secrets at one place, in other words",
    container({
      Secrets: ["x", "/run/secrets/./x"].map((name) => ({ SecretID: name, SecretName: name, File: file(name) })),
    }),
    "secret references 'x' and '/run/secrets/./x' have a conflicting target",
  ],
  [
    "a config in the place of everything",
    container({ Configs: [{ ConfigID: "1", ConfigName: "a", File: file("/") }] }),
    "malformed config reference 'a': File.Name must be the path of a file: /",
  ],
  [
    "a secret's owner by name",
    container({ Secrets: [{ SecretID: "1", SecretName: "a", File: { ...file("x"), UID: "root" } }] }),
    "malformed secret reference 'a': File.UID must be a number: root",
  ],
  [
    "a config's group by name",
    container({ Configs: [{ ConfigID: "1", ConfigName: "a", File: { ...file("x"), GID: "wheel" } }] }),
    "malformed config reference 'a': File.GID must be a number: wheel",
  ],
  [
    "a mode beyond",
    container({ Configs: [{ ConfigID: "1", ConfigName: "a", File: { ...file("x"), Mode: 0o10000 } }] }),
    "malformed config reference 'a': File.Mode cannot be more than 07777",
  ],
];

test.each(invalidSpecs)("responds with 400 for %s", (_, spec, text) => {
  const take = (): void => validateServiceSpec(parseServiceSpec(spec));
  expect(take).toThrow(SkeinError);
  expect(take).toThrow(expect.objectContaining({ http: 400, clientText: expect.stringContaining(text) }));
});

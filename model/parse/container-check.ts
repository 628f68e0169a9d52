import { isIpAddress } from "../../base/ip/address.ts";
import { validateContainerLabels } from "../labels/container.ts";
import { getContainerPath } from "../service/container-file.ts";
import type { ContainerSpec, FileTarget, Healthcheck } from "../service/spec.ts";
import { invalid, notImplemented } from "../shared/error.ts";
import { isImageReference } from "./image-reference.ts";
import { invalidField } from "./invalid-field.ts";
import { validateKernelSettings } from "./kernel-check.ts";
import { validateMounts } from "./mount-check.ts";
import { byteLength, cleanPath, isAbsolutePath } from "./path.ts";
import { validateProcess } from "./process-check.ts";
import { validateSeccomp } from "./seccomp-check.ts";

/**
 * Throws INVALID for a container spec that every Docker Engine rejects, and 501 for features that Skein does not
 * support. A spec is accepted if at least some nodes could run it. worker/engine/test/field-bounds.ts lists the
 * boundary values.
 */
export function validateContainerSpec(spec: ContainerSpec): void {
  if (spec.Image === "") throw invalid("ContainerSpec: image reference must be provided");
  if (!isImageReference(spec.Image)) throw invalid(`ContainerSpec: "${spec.Image}" is not a valid repository/tag`);
  validateContainerLabels(spec.Labels ?? {});
  validateProcess(spec);
  validateKernelSettings(spec);
  validateMounts(spec.Mounts ?? []);
  validateHealthcheck(spec.Healthcheck);
  validateSecrets(spec);
  validateConfigs(spec);
  if (spec.Privileges?.CredentialSpec !== undefined) {
    throw notImplemented("ContainerSpec: Privileges.CredentialSpec needs Windows nodes, which are not supported");
  }
  if ((spec.Isolation ?? "default") !== "default") {
    throw invalid(`ContainerSpec: Isolation "${spec.Isolation}" needs Windows nodes, which are not supported`);
  }
  validateSeccomp(spec.Privileges?.Seccomp);
  validateHostsAndDnsConfig(spec);
}

/** Validates a spec after template expansion. Throws INVALID. */
export function validateExpandedSpec({ Hostname = "", Mounts = [], Secrets = [], Configs = [] }: ContainerSpec): void {
  if (byteLength(Hostname) > maxHostnameBytes || Hostname.includes("\0")) {
    throw invalidField("Hostname", Hostname, `a name of at most ${maxHostnameBytes} bytes`);
  }
  const files = [
    ...Secrets.map(({ File }) => getContainerPath("secret", File)),
    ...Configs.flatMap(({ File }) => (File === undefined ? [] : [getContainerPath("config", File)])),
  ];
  const usedMountPoints = new Set<string>();
  for (const target of [...Mounts.map(({ Target }) => Target), ...files]) {
    const mountPoint = cleanPath(target);
    if (usedMountPoints.has(mountPoint)) throw invalid(`ContainerSpec: duplicate mount point: ${target}`);
    usedMountPoints.add(mountPoint);
  }
}

const maxHostnameBytes = 64;

function validateHostsAndDnsConfig({ Hosts = [], DNSConfig }: ContainerSpec): void {
  for (const line of Hosts) {
    const [address = "", ...names] = line.trim().split(/\s+/);
    if (names.length === 0) throw invalidField("Hosts entry", line, '"IP name …"');
    if (!isIpAddress(address) && address !== "host-gateway") {
      throw invalidField("Hosts entry", line, '"IP name …", starting with an IP address or host-gateway');
    }
    const invalidName = names.find((name) => name.includes(":"));
    if (invalidName !== undefined)
      throw invalidField("Hosts entry", line, `"IP name …", but "${invalidName}" is not a valid hostname`);
  }
  for (const address of DNSConfig?.Nameservers ?? []) {
    if (!isIpAddress(address)) throw invalidField("DNSConfig.Nameservers entry", address, "an IP address");
  }
}

const minHealthcheckDuration = 1_000_000;

function validateHealthcheck(check: Healthcheck | undefined): void {
  for (const name of ["Interval", "Timeout", "StartPeriod", "StartInterval"] as const) {
    const duration = check?.[name];
    if (duration !== undefined && duration < minHealthcheckDuration) {
      throw invalid(`ContainerSpec: ${name} in HealthConfig cannot be less than 1ms`);
    }
  }
  if ((check?.Retries ?? 0) < 0) throw invalid("ContainerSpec: Retries in HealthConfig cannot be negative");
}

function validateSecrets(spec: ContainerSpec): void {
  const owners = new Map<string, string>();
  for (const reference of spec.Secrets ?? []) {
    if (reference.SecretID === "" || reference.SecretName === "") throw invalid("malformed secret reference");
    if (reference.File.Name === "") throw invalid("malformed file secret reference, invalid target file name provided");
    validateFile("secret", reference.SecretName, reference.File);
    reserveMountPoint(owners, "secret", reference.SecretName, reference.File);
  }
}

function validateConfigs(spec: ContainerSpec): void {
  const owners = new Map<string, string>();
  for (const reference of spec.Configs ?? []) {
    if (reference.ConfigID === "" || reference.ConfigName === "") throw invalid("malformed config reference");
    if (reference.Runtime !== undefined)
      throw notImplemented("Configs.Runtime needs Windows nodes, which are not supported");
    if (reference.File === undefined) throw invalid("malformed config reference, no target provided");
    if (reference.File.Name === "") throw invalid("malformed file config reference, invalid target file name provided");
    validateFile("config", reference.ConfigName, reference.File);
    reserveMountPoint(owners, "config", reference.ConfigName, reference.File);
  }
}

const maxFileMode = 0o7777;

/**
 * Docker Swarm runs these checks only on the node, so in Swarm an invalid value makes every task fail. Skein runs the
 * checks when the spec is submitted. Clients send "" if the UID or GID is not set.
 */
function validateFile(kind: "secret" | "config", name: string, file: FileTarget): void {
  const { UID, GID, Mode } = file;
  const path = getContainerPath(kind, file);
  if (!isAbsolutePath(path) || cleanPath(path) === "/") {
    throw invalid(`malformed ${kind} reference '${name}': File.Name must be the path of a file: ${file.Name}`);
  }
  if (!/^\d*$/.test(UID)) throw invalid(`malformed ${kind} reference '${name}': File.UID must be a number: ${UID}`);
  if (!/^\d*$/.test(GID)) throw invalid(`malformed ${kind} reference '${name}': File.GID must be a number: ${GID}`);
  if (Mode > maxFileMode) throw invalid(`malformed ${kind} reference '${name}': File.Mode cannot be more than 07777`);
}

function reserveMountPoint(
  owners: Map<string, string>,
  kind: "secret" | "config",
  name: string,
  file: FileTarget,
): void {
  const mountPoint = cleanPath(getContainerPath(kind, file));
  const owner = owners.get(mountPoint);
  if (owner !== undefined)
    throw invalid(`${kind} references '${owner}' and '${name}' have a conflicting target: '${file.Name}'`);
  owners.set(mountPoint, name);
}

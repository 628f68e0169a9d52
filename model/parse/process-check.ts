import type { ContainerSpec } from "../service/spec.ts";
import { invalid } from "../shared/error.ts";
import { invalidField } from "./invalid-field.ts";
import { isAbsolutePath } from "./path.ts";

/** Throws INVALID for settings that would prevent any engine from starting or stopping the container's process. */
export function validateProcess(spec: ContainerSpec): void {
  const { Command: [executable, ...commandArgs] = [], Args = [], Dir, StopSignal, Env = [] } = spec;
  if (executable === "" && (commandArgs.length > 0 || Args.length === 0)) {
    throw invalid("ContainerSpec: Command must start with an executable; omit it to use the image's entrypoint");
  }
  for (const entry of Env) {
    if (entry === "" || entry.startsWith("=") || entry.includes("\0"))
      throw invalidField("Env entry", entry, "NAME=value");
  }
  if (Dir !== undefined && !isAbsolutePath(Dir)) throw invalidField("Dir", Dir, "an absolute path");
  if (StopSignal !== undefined && !isSignal(StopSignal)) {
    throw invalidField("StopSignal", StopSignal, "a signal name or number, such as SIGTERM or 15");
  }
  validateUserAndGroups(spec);
  for (const field of ["CapabilityAdd", "CapabilityDrop"] as const) {
    const unknownCapability = spec[field]?.find((name) => !isCapability(name));
    if (unknownCapability !== undefined)
      throw invalidField(`${field} entry`, unknownCapability, "a capability such as CAP_NET_ADMIN, or ALL");
  }
}

/** Validates only numeric ids, because names are resolved inside the image. */
function validateUserAndGroups({ User = "", Groups = [] }: ContainerSpec): void {
  const isOutOfRange = (id: string): boolean => /^[+-]?\d+$/.test(id) && (Number(id) < 0 || Number(id) > maxNumericId);
  const range = `between 0 and ${maxNumericId} if it is numeric`;
  if (User.split(":").some(isOutOfRange)) throw invalidField("User", User, range);
  for (const group of Groups) {
    if (group === "" || group.includes(":")) throw invalidField("Groups entry", group, "a group name or id");
    if (isOutOfRange(group)) throw invalidField("Groups entry", group, range);
  }
}

const maxNumericId = 2 ** 31 - 1;

function isSignal(text: string): boolean {
  if (/^\+?\d+$/.test(text)) return Number(text) >= 1 && Number(text) <= 64;
  const name = text.toUpperCase().replace(/^SIG/, "");
  return signals.has(name) || /^RTMIN(?:\+(?:[1-9]|1[0-5]))?$/.test(name) || /^RTMAX(?:-(?:[1-9]|1[0-4]))?$/.test(name);
}

const signals: ReadonlySet<string> = new Set([
  ...["ABRT", "ALRM", "BUS", "CHLD", "CLD", "CONT", "FPE", "HUP", "ILL", "INT", "IO", "IOT", "KILL", "PIPE", "POLL"],
  ...["PROF", "PWR", "QUIT", "SEGV", "STKFLT", "STOP", "SYS", "TERM", "TRAP", "TSTP", "TTIN", "TTOU", "URG", "USR1"],
  ...["USR2", "VTALRM", "WINCH", "XCPU", "XFSZ"],
]);

function isCapability(text: string): boolean {
  const name = text.toUpperCase();
  return name === "ALL" || capabilities.has(name.replace(/^CAP_/, ""));
}

/** The known Linux capabilities. The last three may be unsupported by older Docker Engines and kernels. */
const capabilities: ReadonlySet<string> = new Set([
  ...["AUDIT_CONTROL", "AUDIT_READ", "AUDIT_WRITE", "BLOCK_SUSPEND", "CHOWN", "DAC_OVERRIDE", "DAC_READ_SEARCH"],
  ...["FOWNER", "FSETID", "IPC_LOCK", "IPC_OWNER", "KILL", "LEASE", "LINUX_IMMUTABLE", "MAC_ADMIN", "MAC_OVERRIDE"],
  ...["MKNOD", "NET_ADMIN", "NET_BIND_SERVICE", "NET_BROADCAST", "NET_RAW", "SETFCAP", "SETGID", "SETPCAP", "SETUID"],
  ...["SYSLOG", "SYS_ADMIN", "SYS_BOOT", "SYS_CHROOT", "SYS_MODULE", "SYS_NICE", "SYS_PACCT", "SYS_PTRACE"],
  ...["SYS_RAWIO", "SYS_RESOURCE", "SYS_TIME", "SYS_TTY_CONFIG", "WAKE_ALARM", "BPF", "CHECKPOINT_RESTORE", "PERFMON"],
]);

import type { ContainerPlan } from "../plan.ts";

/** From this API version on, the engine rejects per-interface sysctls at the container level. */
const minApiMinorForEndpointSysctls = 48;
const endpointSysctlsOption = "com.docker.network.endpoint.sysctls";

/**
 * Passes the sysctls for eth0 in the form that the engine's API version requires. Newer engines expect them as a driver
 * option of the first network, with IFNAME in place of the interface name.
 */
export function withInterfaceSysctls(plan: ContainerPlan, minor: number): ContainerPlan {
  const all = Object.entries(plan.spec.ContainerSpec.Sysctls ?? {});
  const interfaceSysctls = all.filter(([name]) => firstInterfacePattern.test(name));
  const [first, ...others] = plan.networking.attachments;
  if (minor < minApiMinorForEndpointSysctls || interfaceSysctls.length === 0 || first === undefined) return plan;
  const settings = interfaceSysctls.map(
    ([name, value]) => `${name.replace(firstInterfacePattern, "$1.IFNAME.")}=${value}`,
  );
  // The user's per-network sysctls are more specific, so they go last and take precedence.
  const userSysctls = first.driverOptions?.[endpointSysctlsOption] ?? "";
  const combinedSysctls = [...settings, userSysctls].filter((entry) => entry !== "").join(",");
  const attachment = { ...first, driverOptions: { ...first.driverOptions, [endpointSysctlsOption]: combinedSysctls } };
  const Sysctls = Object.fromEntries(all.filter((entry) => !interfaceSysctls.includes(entry)));
  return {
    ...plan,
    spec: { ...plan.spec, ContainerSpec: { ...plan.spec.ContainerSpec, Sysctls } },
    networking: { ...plan.networking, attachments: [attachment, ...others] },
  };
}

const firstInterfacePattern = /^(net\.[^.]+\.[^.]+)\.eth0\./;

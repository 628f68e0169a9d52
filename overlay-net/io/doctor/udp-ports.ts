import { createSocket } from "node:dgram";
import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { isIpv4 } from "../../../base/ip/address.ts";
import { type Destination, probeFailures } from "../../../model/network/doctor.ts";
import { type Script, script, token } from "../../nft/script.ts";
import { NetworkStack } from "../kernel/network-stack.ts";
import { createProcessTable } from "../nft/process-table.ts";

/*
 * VXLAN and WireGuard ports do not respond to probes. Instead, nftables rules on the receiving node record who sent
 * each probe datagram, once before the host's firewalls and once after them. These records show which direction is
 * blocked, and whether the host's own firewall is the cause.
 */

/** The first four bytes of a probe datagram. Both VXLAN and WireGuard discard datagrams that start with these bytes. */
const probeMarker = 0x73646f63;
const table = script`inet skein-doctor`;
const [copies, delayMs] = [5, 100];

export async function sendProbeDatagrams(from: string, { host, port }: Destination): Promise<void> {
  const message = Buffer.alloc(32);
  message.writeUInt32BE(probeMarker);
  const socket = createSocket(isIpv4(from) ? "udp4" : "udp6");
  try {
    await once(socket.bind(0, from), "listening");
    for (let sent = 0; sent < copies; sent += 1) {
      await new Promise((resolve, reject) =>
        socket.send(message, port, host, (error, bytes) => (error ? reject(error) : resolve(bytes))),
      );
      await pause(delayMs);
    }
  } finally {
    socket.close();
  }
}

/** Resolves if a probe datagram from one of the source addresses has reached the port, and rejects otherwise. */
export type ProbeArrivalCheck = (sources: readonly string[], port: number) => Promise<void>;

export async function watchProbeArrivals(
  localAddress: string,
  cleanup: AsyncDisposableStack,
): Promise<ProbeArrivalCheck> {
  const stack = cleanup.adopt(new NetworkStack(), (opened) => opened.close());
  const [family, type] = isIpv4(localAddress) ? [script`ip`, script`ipv4_addr`] : [script`ip6`, script`ipv6_addr`];
  const buildSenderRecordingRules = (set: Script, hook: Script): readonly Script[] => [
    script`set ${set} { type ${type} . inet_service; flags dynamic; size 4096; }`,
    script`chain ${set} {`,
    script`  type filter hook ${hook};`,
    script`  meta l4proto udp @th,64,32 ${token.number(probeMarker)} add @${set} { ${family} saddr . udp dport }`,
    script`}`,
  ];
  const [arrived, admitted] = [script`arrived`, script`admitted`];
  const body = [
    ...buildSenderRecordingRules(arrived, script`prerouting priority -100000`),
    ...buildSenderRecordingRules(admitted, script`input priority 100000`),
  ];
  cleanup.adopt(await createProcessTable(stack, table, body), (created) => created.release());
  return async (sources, port) => {
    const hasSender = async (set: Script): Promise<boolean> => {
      const lookups = sources.map((from) => {
        const element = script`${isIpv4(from) ? token.address(from) : token.address6(from)} . ${token.port(port)}`;
        // This command fails if the set does not contain the element.
        return stack.nft(script`get element ${table} ${set} { ${element} }`);
      });
      return (await Promise.allSettled(lookups)).some(({ status }) => status === "fulfilled");
    };
    if (!(await hasSender(admitted)))
      throw new Error((await hasSender(arrived)) ? probeFailures.filtered : probeFailures.silent);
  };
}

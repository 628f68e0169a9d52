import { type ProbeKind, type ProbeResult, probeFailures } from "../../../model/network/doctor.ts";
import type { Problem } from "./report.ts";

/** The cause and the remedy if the probe has failed. `to` names the node that packets were sent to. */
export function problemOf(result: ProbeResult | undefined, to = ""): Problem | undefined {
  return result?.failure === undefined ? undefined : wordings[result.kind](result.subject, result.failure, to);
}

type Wording = (subject: string, failure: string, to: string) => Problem;

const unsent: Wording = (port, failure) => ({
  cause: `UDP ${port} cannot be sent (${failure})`,
  remedy:
    failure === "EPERM"
      ? "allow it outbound in the sender's firewall"
      : "see that the sender has a route to the other node's data path address",
});

const unreceived: Wording = (port, failure, to) =>
  failure === probeFailures.filtered
    ? { cause: `UDP ${port} arrives, but ${to} drops it`, remedy: `open it in ${to}'s firewall` }
    : {
        cause: `UDP ${port} does not arrive from the sender's address`,
        remedy: `open it at ${to}'s provider and in the firewalls on the way, and see that none translates addresses`,
      };

const forwarding = "look for rules that drop forwarded packets, in `iptables -S DOCKER-USER` and `nft list ruleset`";

const wordings: Readonly<Record<ProbeKind, Wording>> = {
  manager: (address, failure, to) => ({
    cause: `no TCP connection to ${address} (${failure})`,
    remedy: `open the port in ${to}'s firewall or its provider's, and see that skeind listens at that address`,
  }),
  sendData: unsent,
  receiveData: unreceived,
  sendEncrypted: unsent,
  receiveEncrypted: unreceived,
  wireguard: (port, failure) => ({
    cause: `UDP ${port} arrives, but WireGuard carries nothing (${failure})`,
    remedy: "see both skeinds' logs, and that no other program has the port",
  }),
  fullPacket: (mtu, failure) => ({
    cause: `tasks send packets of ${mtu} bytes, but ${failure}`,
    remedy: "nodes adapt within a few minutes; if this stays, set the MTU of their interfaces to what the path carries",
  }),
  networkMtu: (network, failure) => ({
    cause: `network ${network} has ${failure}`,
    remedy: "create it without the option com.docker.network.driver.mtu",
    isWarning: true,
  }),
  resolver: (address, failure) => ({
    cause: `tasks that publish ports but have no overlay, or have internal ones only, do not reach the resolver at ${address} (${failure})`,
    remedy: "allow port 53 from the interfaces skg* in the node's firewall",
    isWarning: true,
  }),
  nameserver: (servers, failure) => ({
    cause: `names outside the swarm cannot be resolved with ${servers} (${failure})`,
    remedy: "name a nameserver that the node reaches in its /etc/resolv.conf",
    isWarning: true,
  }),
  serviceName: (subject, failure) => ({
    cause: `${subject} cannot be resolved (${failure})`,
    remedy: "see that the container's own packet rules let it ask, or replace it with `docker service update --force`",
  }),
  translation: (_, failure) => ({
    cause: `virtual IPs are not translated (${failure})`,
    remedy: "load the kernel's modules nft_nat and nft_chain_nat",
  }),
  virtualIp: (subject, failure) => ({
    cause: `${subject} is not reached (${failure})`,
    remedy:
      "mend closed ports first; unless the containers filter packets themselves, restart skeind, which writes their rules again",
  }),
  mesh: (_, failure, to) => ({
    cause: `published ports do not reach tasks on ${to} (${failure})`,
    remedy:
      failure === probeFailures.clientsOnly
        ? `on both nodes, ${forwarding}; ${to} also needs net.ipv4.conf.mesh0.rp_filter = 2`
        : `on ${to}, ${forwarding}; on VMware (vmxnet3), run \`ethtool -K INTERFACE tx-checksum-ip-generic off\` on every node`,
  }),
  hostEgress: (target, failure) => ({
    cause: `the node itself does not reach ${target} (${failure})`,
    remedy: "see that the target is up, and check the node's default route, nameservers and outbound firewall",
  }),
  taskEgress: (target, failure) => ({
    cause: `the node reaches ${target}, but its tasks do not (${failure})`,
    remedy: forwarding,
  }),
  neighbourTable: (setting, failure) => ({
    cause: `${setting} ${failure}`,
    remedy: "set gc_thresh2 to 32768 and gc_thresh3 to 65536 in /etc/sysctl.d/, then run `sysctl --system`",
    isWarning: true,
  }),
  conntrackTable: (setting, failure) => ({
    cause: `${setting} ${failure}`,
    remedy: "raise it in /etc/sysctl.d/, then run `sysctl --system`",
    isWarning: true,
  }),
  ipv6Egress: (target, failure) => ({
    cause: `the node reaches ${target} over IPv6 only (IPv4: ${failure}), which is not tested for tasks`,
    remedy: "put the services that need it on a network with --ipv6",
    isWarning: true,
  }),
};

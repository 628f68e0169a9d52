import { type ProbeKind, type ProbeResult, probeFailures } from "../../../model/network/doctor.ts";
import type { Problem } from "./report.ts";

/** Returns the cause and the fix for a failed probe. `to` is the name of the destination node. */
export function describeProbeFailure(result: ProbeResult | undefined, to = ""): Problem | undefined {
  return result?.failure === undefined ? undefined : failureDescribers[result.kind](result.subject, result.failure, to);
}

type FailureDescriber = (subject: string, failure: string, to: string) => Problem;

const describeSendFailure: FailureDescriber = (port, failure) => ({
  cause: `failed to send to UDP ${port} (${failure})`,
  fix:
    failure === "EPERM"
      ? "allow outbound traffic to this port in the sender's firewall"
      : "check that the sender has a route to the other node's data path address",
});

const describeReceiveFailure: FailureDescriber = (port, failure, to) =>
  failure === probeFailures.filtered
    ? { cause: `UDP ${port} arrives, but ${to} drops it`, fix: `open the port in ${to}'s firewall` }
    : {
        cause: `UDP ${port} packets are lost, or arrive from a different source address`,
        fix: `open the port at ${to}'s hosting provider and in any firewall in between, and check that there is no NAT between the nodes`,
      };

const forwardingHint = "check `iptables -S DOCKER-USER` and `nft list ruleset` for rules that drop forwarded packets";

const failureDescribers: Readonly<Record<ProbeKind, FailureDescriber>> = {
  manager: (address, failure, to) => ({
    cause: `no TCP connection to ${address} (${failure})`,
    fix: `open the port in ${to}'s firewall or at its hosting provider, and check that skeind listens on that address`,
  }),
  sendData: describeSendFailure,
  receiveData: describeReceiveFailure,
  sendEncrypted: describeSendFailure,
  receiveEncrypted: describeReceiveFailure,
  wireguard: (port, failure) => ({
    cause: `UDP ${port} packets arrive, but no traffic passes through WireGuard (${failure})`,
    fix: "check the skeind logs on both nodes, and check that no other process is using the port",
  }),
  fullPacket: (mtu, failure) => ({
    cause: `tasks send packets of ${mtu} bytes, but ${failure}`,
    fix: "nodes adjust their MTU within a few minutes; if the problem persists, set their interface MTU to the path MTU",
  }),
  networkMtu: (network, failure) => ({
    cause: `network ${network} has ${failure}`,
    fix: "recreate the network without the com.docker.network.driver.mtu option",
    isWarning: true,
  }),
  resolver: (address, failure) => ({
    cause: `tasks with published ports and no overlay network (or only internal networks) cannot reach the DNS resolver at ${address} (${failure})`,
    fix: "allow port 53 from the skg* interfaces in the node's firewall",
    isWarning: true,
  }),
  nameserver: (servers, failure) => ({
    cause: `failed to resolve external DNS names with ${servers} (${failure})`,
    fix: "add a reachable nameserver to the node's /etc/resolv.conf",
    isWarning: true,
  }),
  serviceName: (subject, failure) => ({
    cause: `${subject} cannot be resolved (${failure})`,
    fix: "check that the container's own firewall rules allow DNS queries, or recreate the container with `docker service update --force`",
  }),
  translation: (_, failure) => ({
    cause: `NAT for virtual IPs is not working (${failure})`,
    fix: "load the kernel modules nft_nat and nft_chain_nat",
  }),
  virtualIp: (subject, failure) => ({
    cause: `${subject} is unreachable (${failure})`,
    fix: "open any closed ports first; if the containers have no firewall rules of their own, also restart skeind to rewrite their nftables rules",
  }),
  mesh: (_, failure, to) => ({
    cause: `published ports do not reach tasks on ${to} (${failure})`,
    fix:
      failure === probeFailures.clientsOnly
        ? `on both nodes, ${forwardingHint}; ${to} also needs net.ipv4.conf.mesh0.rp_filter = 2`
        : `on ${to}, ${forwardingHint}; on VMware (vmxnet3), run \`ethtool -K INTERFACE tx-checksum-ip-generic off\` on every node`,
  }),
  hostEgress: (target, failure) => ({
    cause: `the node cannot reach ${target} (${failure})`,
    fix: "check that the target is up, and check the node's default route, nameservers and outbound firewall",
  }),
  taskEgress: (target, failure) => ({
    cause: `the node can reach ${target}, but its tasks cannot (${failure})`,
    fix: forwardingHint,
  }),
  neighbourTable: (setting, failure) => ({
    cause: `${setting} ${failure}`,
    fix: "set gc_thresh2 to 32768 and gc_thresh3 to 65536 in /etc/sysctl.d/, then run `sysctl --system`",
    isWarning: true,
  }),
  conntrackTable: (setting, failure) => ({
    cause: `${setting} ${failure}`,
    fix: "raise the limit in /etc/sysctl.d/, then run `sysctl --system`",
    isWarning: true,
  }),
  ipv6Egress: (target, failure) => ({
    cause: `the node can reach ${target} only over IPv6 (IPv4: ${failure}); IPv6 egress from tasks was not tested`,
    fix: "attach services that need this target to a network created with --ipv6",
    isWarning: true,
  }),
};

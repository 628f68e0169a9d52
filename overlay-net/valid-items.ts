import { getErrorMessage } from "../base/error.ts";
import { getFamily, type IpFamily } from "../base/ip/address.ts";
import { getVni, isWireguardKey } from "../model/network/encryption.ts";
import { invalid } from "../model/shared/error.ts";
import { parseSubnet } from "../model/shared/ipv4.ts";
import { type AssignmentItem, type Assignments, getItemKey, type NamedTask } from "../model/task/assignment.ts";
import { mtuOption } from "./container-networking.ts";
import { createIpv6Mapper } from "./ipam/dual-stack.ts";
import { validateNodeIndex } from "./ipam/node-index.ts";
import { familyKeywords, token } from "./nft/script.ts";

/** Called when part of the assignments is skipped. The message names that part and gives the reason. */
export type InvalidItemReporter = (message: string) => void;

/**
 * Removes the invalid parts of the assignments, so that one bad value does not block the other assignments. For
 * example, a manager that runs an older version may have stored an invalid value. Items without an address are dropped
 * without a warning. They are normal for a node whose data path address is not known yet, and for a task on the host
 * network.
 */
export function filterValidItems(
  assignments: Assignments,
  reportInvalid: InvalidItemReporter,
): readonly AssignmentItem[] {
  const self = assignments.get("self");
  const family = getFamily(self?.kind === "self" ? self.dataPathAddress : "");
  return [...assignments.values()].flatMap((item) => {
    const isValid: PartValidator = (part, check) => {
      try {
        check();
        return true;
      } catch (error) {
        // The message starts with a description of the skipped part, such as "peer 1a2b" or "an address of port tcp
        // 8080".
        reportInvalid(
          `ignoring ${part}${getItemKey(item).replaceAll("/", " ")} in the data plane: ${getErrorMessage(error)}`,
        );
        return false;
      }
    };
    return hasAddress(item) && isValid("", () => [checkItem(item), checkFamily(item, family)])
      ? withoutInvalidParts(item, isValid)
      : [];
  });
}

type PartValidator = (part: string, check: () => void) => boolean;

function hasAddress(item: AssignmentItem): boolean {
  if (item.kind === "task") return item.gatewayAddress !== "";
  return !("dataPathAddress" in item) || item.dataPathAddress !== "";
}

function checkFamily(item: AssignmentItem, family: IpFamily): void {
  if (!("dataPathAddress" in item) || getFamily(item.dataPathAddress) === family) return;
  throw invalid(`this node's tunnels use IPv${family} and cannot reach ${item.dataPathAddress}`);
}

/** Throws INVALID for an item that cannot be used at all. */
function checkItem(item: AssignmentItem): void {
  switch (item.kind) {
    case "self":
      parseSubnet(item.meshPool);
      token.port(item.dataPathPort);
      if (item.encryption !== undefined) token.port(item.encryption.port);
      validateNodeIndex(item.slice);
      token.machine(item.dataPathAddress);
      return;
    case "peer":
      if (item.wireguard && !isWireguardKey(item.wireguard.publicKey)) throw invalid("invalid WireGuard public key");
      if (item.wireguard?.translatedTo !== undefined) token.machine(item.wireguard.translatedTo);
      for (const address of item.sourceAddresses ?? []) token.machine(address);
      validateNodeIndex(item.slice);
      token.machine(item.dataPathAddress);
      return;
    case "network":
      if (item.vni === 0) return; // A network without a VXLAN identifier, such as "host", is provided by the Docker Engine.
      token.id(item.id);
      token.vni(getVni(item));
      createIpv6Mapper(item);
      return;
    case "endpoint":
      token.subnet(item.address);
      token.machine(item.dataPathAddress);
      return;
    case "service":
      if (item.virtualIp !== undefined) token.address(item.virtualIp);
      return;
    case "port":
      token.protocol(item.protocol);
      token.port(item.publishedPort);
      return;
    case "task":
      token.subnet(item.gatewayAddress);
      return;
    case "routes":
    case "proxyFile":
    case "proxySettings":
    case "secret":
    case "config":
  }
}

function withoutInvalidParts(item: AssignmentItem, isValid: PartValidator): AssignmentItem {
  switch (item.kind) {
    case "peer": {
      const fenced = item.fenced?.filter(({ address }) => isValid("a fenced task of ", () => token.address(address)));
      const replaced = item.replaced?.filter(({ address }) =>
        isValid("a replaced task of ", () => token.address(address)),
      );
      return fenced || replaced ? { ...item, ...(fenced && { fenced }), ...(replaced && { replaced }) } : item;
    }
    case "network": {
      const { [mtuOption]: mtu = "0", ...options } = item.options;
      const isUsable = Number(mtu) === 0 || isValid("the MTU of ", () => token.mtu(Number(mtu)));
      return isUsable ? item : { ...item, options };
    }
    case "service": {
      const isUsable = ({ address }: NamedTask): boolean => isValid("a task of ", () => token.address(address));
      const starting = item.starting?.filter(isUsable);
      return { ...item, backends: item.backends.filter(isUsable), ...(starting && { starting }) };
    }
    case "port": {
      const addresses = item.on?.filter((entry) =>
        isValid("an address of ", () => familyKeywords[getFamily(entry)].subnet(entry)),
      );
      const isUsable = ({ address, port }: { readonly address: string; readonly port: number }): boolean =>
        address !== "" && isValid("a task of ", () => [token.address(address), token.port(port)]);
      const [backends, secondaries] = [item.backends.filter(isUsable), item.secondaries?.filter(isUsable)];
      return {
        ...item,
        backends,
        ...(secondaries && { secondaries }),
        ...(addresses !== undefined && { on: addresses }),
      };
    }
    case "routes": {
      const isUsable = ({ address }: { readonly address: string }): boolean =>
        isValid("a task of ", () => token.address(address));
      return { ...item, routes: item.routes.map((route) => ({ ...route, backends: route.backends.filter(isUsable) })) };
    }
    default:
      return item;
  }
}

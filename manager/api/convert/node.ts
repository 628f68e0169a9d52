import type * as answer from "../../../model/api/responses.ts";
import { formatStatusMessage } from "../../../model/node/condition-message.ts";
import type { Node, NodeDescription } from "../../../model/node/node.ts";
import { buildResponse, convertMeta } from "./meta.ts";

export interface ManagerState {
  readonly leader: boolean;
  readonly reachable: boolean;
}

/** Converts a node to Docker's API format. For a manager node, `state` is its Raft status as seen by the leader. */
export function convertNode(node: Node, state: ManagerState | undefined): answer.Node {
  const { manager, status, spec } = node;
  return buildResponse<answer.Node>({
    ...convertMeta(node.id, node.meta),
    Spec: buildResponse<answer.Node["Spec"]>({
      Name: spec.Name,
      Labels: spec.Labels,
      Role: spec.Role,
      Availability: spec.Availability,
    }),
    Description: node.description === undefined ? {} : convertDescription(node.description),
    Status: buildResponse<answer.Node["Status"]>({
      State: status.state,
      Message: formatStatusMessage(node) || undefined,
      Addr: stripPort(status.address),
    }),
    ManagerStatus:
      manager &&
      buildResponse<answer.ManagerStatus>({
        Leader: state?.leader ? true : undefined,
        Reachability: getReachability(state),
        NonVoter: manager.isNonVoter,
        Addr: manager.address,
      }),
  });
}

function getReachability(state: ManagerState | undefined): answer.ManagerStatus["Reachability"] {
  if (state === undefined) return "unknown";
  return state.reachable ? "reachable" : "unreachable";
}

function convertDescription(description: NodeDescription): answer.NodeDescription {
  const { genericResources = [], tls } = description;
  return {
    Hostname: description.hostname,
    Platform: { Architecture: description.architecture, OS: description.os },
    Resources: buildResponse<answer.NodeDescription["Resources"]>({
      NanoCPUs: description.nanoCpus,
      MemoryBytes: description.memoryBytes,
      GenericResources: genericResources.length === 0 ? undefined : genericResources,
    }),
    Engine: buildResponse<answer.NodeDescription["Engine"]>({
      EngineVersion: description.engineVersion,
      Labels: Object.keys(description.engineLabels).length === 0 ? undefined : description.engineLabels,
      Plugins: description.plugins.map(({ type, name }) => ({ Type: type, Name: name })),
    }),
    TLSInfo: tls === undefined ? {} : convertTls(tls),
  };
}

export function convertTls(tls: NonNullable<NodeDescription["tls"]>): answer.TlsInfo {
  return {
    TrustRoot: tls.trustRoot,
    CertIssuerSubject: tls.issuerSubject,
    CertIssuerPublicKey: tls.issuerPublicKey,
  };
}

/** Strips the port, because Docker shows node addresses without it. */
function stripPort(address: string): string {
  return /^(\d+(?:\.\d+){3}):\d+$/.exec(address)?.[1] ?? address;
}

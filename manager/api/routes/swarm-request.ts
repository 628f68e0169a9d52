import { encryptionLabels } from "../../../model/network/encryption.ts";
import { isSubnet } from "../../../model/parse/network-spec.ts";
import { parseAvailability } from "../../../model/parse/node-spec.ts";
import {
  count,
  type Field,
  flag,
  keepZero,
  list,
  objectSchema,
  type Parsed,
  readDocument,
  text,
} from "../../../model/parse/schema.ts";
import { parseSwarmSpec, validateSwarmSpec } from "../../../model/parse/swarm-spec.ts";
import { badRequest } from "../../../model/shared/error.ts";
import type { InitRequest, JoinRequest } from "../backend.ts";

/** Parses and validates the body of `POST /swarm/init`. Throws BAD_REQUEST, INVALID or a 501 error. */
export function parseInitRequest(json: unknown): InitRequest {
  const body = readDocument(initBody, json);
  const spec = parseSwarmSpec(body.Spec);
  validateSwarmSpec(spec, undefined);
  if (body.DataPathPort !== 0 && (body.DataPathPort < 1_024 || body.DataPathPort > 49_151)) {
    throw badRequest(
      `invalid DataPathPort ${body.DataPathPort}: Datapath port number is not in valid range (1024 - 49151)`,
    );
  }
  if (body.ForceNewCluster && Object.values(encryptionLabels).some((name) => name in spec.Labels)) {
    throw badRequest(
      "ForceNewCluster cannot change the swarm's encryption settings: change them afterwards with `skein swarm update`",
    );
  }
  if (body.SubnetSize < 8 || body.SubnetSize > 29) {
    throw badRequest(`invalid SubnetSize ${body.SubnetSize}: must be between 8 and 29`);
  }
  for (const pool of body.DefaultAddrPool) {
    if (!isSubnet(pool)) throw badRequest(`invalid CIDR address: ${pool} (DefaultAddrPool)`);
  }
  return {
    listenAddress: body.ListenAddr,
    advertiseAddress: body.AdvertiseAddr,
    dataPathAddress: body.DataPathAddr,
    dataPathPort: body.DataPathPort === 0 ? 4_789 : body.DataPathPort,
    defaultAddressPool: body.DefaultAddrPool.length === 0 ? ["10.0.0.0/8"] : body.DefaultAddrPool,
    subnetSize: body.SubnetSize,
    forceNewCluster: body.ForceNewCluster,
    availability: parseAvailability(body.Availability),
    // The docker CLI sets AutoLockManagers both at the top level and in the spec, but other clients may set only one of
    // the two fields.
    spec: body.AutoLockManagers ? { ...spec, EncryptionConfig: { AutoLockManagers: true } } : spec,
    ...(body.ForceNewCluster && { explicit: getExplicitSettings(body) }),
  };
}

function getExplicitSettings(body: InitBody): NonNullable<InitRequest["explicit"]> {
  const hasPool = body.DefaultAddrPool.length > 0;
  return {
    spec: body.Spec,
    ...(body.Availability !== "" && { availability: parseAvailability(body.Availability) }),
    ...(body.DataPathPort !== 0 && { dataPathPort: body.DataPathPort }),
    ...(hasPool && { defaultAddressPool: body.DefaultAddrPool }),
    ...((body.AutoLockManagers || body.ExplicitFields.includes("AutoLockManagers")) && {
      autolock: body.AutoLockManagers,
    }),
    // Treat 24 as unset unless ExplicitFields contains SubnetSize. The docker CLI sends 24 when the user gives no mask
    // length.
    ...((body.SubnetSize !== 24 || body.ExplicitFields.includes("SubnetSize")) && { subnetSize: body.SubnetSize }),
  };
}

/** Parses and validates the body of `POST /swarm/join`. Throws BAD_REQUEST. */
export function parseJoinRequest(json: unknown): JoinRequest {
  const body = readDocument(joinBody, json);
  const remoteAddresses = body.RemoteAddrs.filter((address) => address.trim() !== "");
  if (remoteAddresses.length === 0) throw badRequest("at least 1 RemoteAddr is required to join");
  if (body.JoinToken === "") throw badRequest("A valid join token is necessary to join this cluster");
  return {
    listenAddress: body.ListenAddr,
    advertiseAddress: body.AdvertiseAddr,
    dataPathAddress: body.DataPathAddr,
    remoteAddresses,
    token: body.JoinToken,
    ...(body.NoVote === true && { noVote: true }),
    availability: parseAvailability(body.Availability),
  };
}

type InitBody = Parsed<typeof initBody>;

const unknownField: Field<unknown> = { expected: "anything", expectedPlural: "anything", read: (value) => value };
const addresses = { ListenAddr: "0.0.0.0:2377", AdvertiseAddr: "", DataPathAddr: "", Availability: "" };

const initBody = objectSchema(
  {
    ListenAddr: text,
    AdvertiseAddr: text,
    DataPathAddr: text,
    DataPathPort: count,
    DefaultAddrPool: list(text),
    SubnetSize: count,
    ForceNewCluster: flag,
    AutoLockManagers: keepZero(flag),
    Availability: text,
    /**
     * The fields that must be applied even though they have their default value. The skein CLI sends this list together
     * with ForceNewCluster.
     */
    ExplicitFields: list(text),
    /** Parsed separately, by parseSwarmSpec. */
    Spec: unknownField,
  },
  {
    defaults: {
      ...addresses,
      DataPathPort: 0,
      DefaultAddrPool: [],
      SubnetSize: 24,
      ForceNewCluster: false,
      AutoLockManagers: false,
      ExplicitFields: [],
      Spec: {},
    },
  },
);

const joinBody = objectSchema(
  {
    ListenAddr: text,
    AdvertiseAddr: text,
    DataPathAddr: text,
    RemoteAddrs: list(text),
    JoinToken: text,
    /** A Skein extension. */
    NoVote: flag,
    Availability: text,
  },
  { defaults: { ...addresses, RemoteAddrs: [], JoinToken: "" } },
);

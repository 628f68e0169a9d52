import { asArray, asObject, asString, getField } from "../../../base/json.ts";
import type { Call } from "../call.ts";
import { peekJson } from "../http/body.ts";
import type { LocalContext } from "../local-route.ts";

const predefinedNames: readonly string[] = ["bridge", "host", "none"];
const engineIdPattern = /^[0-9a-f]{64}$/;

/**
 * Replaces the engine's ID of a predefined network in a service spec with the network's name. `GET /networks` lists that
 * ID, but it differs between nodes, so the leader cannot resolve it. The leader then authorizes the name as usual.
 */
export async function withPredefinedNetworkNames({ engine }: LocalContext, call: Call): Promise<Call> {
  const spec = asObject(peekJson(call));
  const task = asObject(spec["TaskTemplate"]);
  const getTarget = (attachment: unknown): string => asString(getField(attachment, "Target"));
  const targets = [spec, task].flatMap((parent) => asArray(parent["Networks"])).map(getTarget);
  if (!targets.some((target) => engineIdPattern.test(target))) return call;
  const names = new Map(
    asArray((await engine.get("/networks", call.signal)).value)
      .map((network) => [getField(network, "Id"), asString(getField(network, "Name"))] as const)
      .filter(([, name]) => predefinedNames.includes(name)),
  );
  const translate = ({ Networks }: Readonly<Record<string, unknown>>): object => {
    if (!Array.isArray(Networks)) return {};
    const rename = (attachment: unknown): unknown => {
      const Target = names.get(getTarget(attachment));
      return Target === undefined ? attachment : { ...asObject(attachment), Target };
    };
    return { Networks: Networks.map(rename) };
  };
  const translated = { ...spec, ...translate(spec), TaskTemplate: { ...task, ...translate(task) } };
  return { ...call, body: Buffer.from(JSON.stringify(translated)) };
}

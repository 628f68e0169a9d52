import type { ServiceSpec } from "../../model/service/spec.ts";
import type { StackRevisionDetails, StackRevisionSpecs } from "../../model/stack/api.ts";
import { type Api, ignoreNotFound } from "../api/api.ts";
import { describePromotion } from "../service/wait.ts";
import { escapeLine } from "../text/escape.ts";
import { getStackPath, listRevisions } from "./revisions.ts";

/** Returns the commands that continue and abort a paused revision. The abort must not downgrade a database. */
export async function describeCanaryPause(api: Api, stack: string, revision: StackRevisionDetails): Promise<string> {
  const held = revision.Services.filter(({ State }) => State === "held").map(({ Name }) => Name);
  if (held.length === 0) return "";
  const rollback = `skein stack rollback ${stack}`;
  const changed = await listChangedDataServices(api, stack, revision);
  if (changed.length === 0) return describePromotion(held, rollback);
  const abort = held.map((name) => `skein service rollback ${name}`).join(" && ");
  const note = `This aborts only the canary. "${rollback}" would also return ${changed.join(", ")} to the previous image or volume, which may not work with the current data.`;
  return `${describePromotion(held, abort)}${escapeLine(note)}\n`;
}

/** Returns the services with data that already have another image or volume than the rollback target has. */
async function listChangedDataServices(
  api: Api,
  stack: string,
  revision: StackRevisionDetails,
): Promise<readonly string[]> {
  const target = (await ignoreNotFound(listRevisions(api, stack)))?.find(({ IsRollbackTarget }) => IsRollbackTarget);
  if (target === undefined) return [];
  const fetchSpecs = async (number: number): Promise<readonly ServiceSpec[]> => {
    const specs = await ignoreNotFound(api.get<StackRevisionSpecs>(`${getStackPath(stack)}/revisions/${number}/specs`));
    return specs?.Services.map(({ Spec }) => Spec) ?? [];
  };
  const [current, previous] = await Promise.all([fetchSpecs(revision.Number), fetchSpecs(target.Number)]);
  const waiting = revision.Services.filter(({ State }) => State === "held" || State === "pending");
  return current.flatMap((spec) => {
    const sources = listDataSources(spec);
    if (sources.length === 0 || waiting.some(({ Name }) => Name === spec.Name)) return [];
    // A renamed service has taken over the data of its predecessor.
    const older =
      previous.find(({ Name }) => Name === spec.Name) ??
      previous.find(
        (other) =>
          current.every(({ Name }) => Name !== other.Name) &&
          listDataSources(other).some((source) => sources.includes(source)),
      );
    return older === undefined || toDataKey(older) === toDataKey(spec) ? [] : [spec.Name];
  });
}

function toDataKey(spec: ServiceSpec): string {
  return JSON.stringify([spec.TaskTemplate.ContainerSpec.Image, listDataSources(spec).toSorted()]);
}

/** Counts more mounts as data than the managers do, such as a socket. That only selects the more careful advice. */
function listDataSources({ TaskTemplate }: ServiceSpec): readonly string[] {
  const { Mounts = [] } = TaskTemplate.ContainerSpec;
  return Mounts.flatMap(({ Type, Source, ReadOnly }) =>
    (Type === "volume" || Type === "bind") && Source && ReadOnly !== true ? [Source] : [],
  );
}

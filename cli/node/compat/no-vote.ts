// Compatibility: live nodes up to 0.3
import type { Node } from "../../../model/api/responses.ts";

/** A 0.3 leader ignores the label `skein.voter`, and would give the second manager a vote. */
export function findNoVoteVersionProblem(
  managers: readonly Node[],
  packageVersions: readonly string[] = [],
): string | undefined {
  const versions = managers.map(({ Description }) => Description.Engine?.Labels?.["skein.version"] ?? "");
  const old = [...versions, ...packageVersions].find((version) => /^0\.[0-3]\./.test(version));
  return old && `--no-vote needs Skein 0.4 or later on both managers, not ${old}: upgrade first`;
}

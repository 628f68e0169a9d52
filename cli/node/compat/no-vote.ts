// Compatibility: live nodes up to 0.3
import type { Node } from "../../../model/api/responses.ts";

/** A 0.3 leader ignores the label `skein.voter`, and would give the second manager a vote. */
export function findNoVoteVersionProblem(managers: readonly Node[]): string | undefined {
  const old = managers.find(({ Description }) =>
    /^0\.[0-3]\./.test(Description.Engine?.Labels?.["skein.version"] ?? ""),
  );
  return old && `--no-vote needs Skein 0.4 or later: upgrade ${old.Description.Hostname ?? old.ID} first`;
}

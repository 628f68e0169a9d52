import { type LogSearch, logSearchLimits } from "../../../../model/logs/search.ts";
import { badRequest } from "../../../../model/shared/error.ts";
import { parseLenientBoolean } from "../../../api/http/query.ts";

/** Parses the parameters `grep` and `ignore-case`. Throws BAD_REQUEST. */
export function parseSearch(query: URLSearchParams): { readonly search?: LogSearch } {
  const text = query.get("grep") ?? "";
  if (text.length > logSearchLimits.textLengthMax)
    throw badRequest(`"grep" must be at most ${logSearchLimits.textLengthMax} characters long`);
  if (text.includes("\n"))
    throw badRequest('"grep" must not contain a line break, because each line is searched alone');
  return text === "" ? {} : { search: { text, ignoresCase: parseLenientBoolean(query, "ignore-case") } };
}

import { type ApiResponse, json } from "../call.ts";

/**
 * Returns a function that responds with a converted row. Stored rows are immutable, so a row is serialized again only if
 * the options differ from those of its previous response. `convert` must depend only on its arguments.
 */
export function createRowResponder<Row extends object, Options>(
  convert: (row: Row, options: Options) => unknown,
): (row: Row, options: Options) => ApiResponse {
  const previous = new WeakMap<Row, { readonly key: string; readonly response: ApiResponse }>();
  return (row, options) => {
    const key = JSON.stringify(options);
    const cached = previous.get(row);
    if (cached?.key === key) return cached.response;
    const response = json(200, convert(row, options));
    previous.set(row, { key, response });
    return response;
  };
}

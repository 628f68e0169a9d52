/**
 * Splits text into arguments like a POSIX shell. Handles quotes and backslashes, but performs no expansion. Returns
 * undefined if a quote or an escape is not terminated.
 */
export function parseShellWords(text: string): readonly string[] | undefined {
  const args: string[] = [];
  let word: string | undefined;
  let rest = text;
  while (rest !== "") {
    const token = /^(?:(\s+)|(#.*)|'([^']*)'|"((?:[^"\\]|\\[\s\S])*)"|\\([\s\S])|([^\s'"\\]+))/.exec(rest);
    if (token === null) return undefined;
    const [all, space, comment, single, double, escaped, plain] = token;
    rest = rest.slice(all.length);
    if (comment !== undefined && word === undefined) rest = rest.replace(/^.*\n?/, "");
    else if (space !== undefined) {
      if (word !== undefined) args.push(word);
      word = undefined;
    } else word = (word ?? "") + (single ?? double?.replace(/\\(["\\$`])/g, "$1") ?? escaped ?? plain ?? comment ?? "");
  }
  return word === undefined ? args : [...args, word];
}

/** Returns undefined unless the text is a JSON list of strings. */
export function parseJsonList(text: string): readonly string[] | undefined {
  try {
    const list: unknown = JSON.parse(text);
    return Array.isArray(list) && list.every((item) => typeof item === "string") ? list : undefined;
  } catch {
    return undefined;
  }
}

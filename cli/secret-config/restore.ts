import { command } from "../command.ts";
import { forEachName } from "../for-each-name.ts";

export const restore = command({
  usage: "secret restore SECRET [SECRET...]",
  summary: "Restore one or more removed secrets",
  about:
    "Restore secrets that were removed in the last seven days, for example by 'secret rm' or 'stack rm', with their content and labels. Requires the admin role.",
  examples: [
    ["skein secret restore shop_password", "Restore a secret of a removed stack"],
    ["skein secret restore 7qnr91oj8oizb5r709jrefoi0", "Restore one of several removed secrets with the same name"],
  ],
  next: "skein secret ls",
  flags: {},
  arguments: { min: 1 },
  run: (context, _values, names) =>
    forEachName(context, names, async (name) => {
      await context.api.post(`/skein/v1/secrets/${encodeURIComponent(name)}/restore`);
      return name;
    }),
});

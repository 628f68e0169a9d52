import { command } from "../command.ts";
import { removeEach } from "../for-each-name.ts";

export function defineRemoveCommand(kind: "secret" | "config") {
  return command({
    usage: `${kind} rm ${kind.toUpperCase()} [${kind.toUpperCase()}...]`,
    summary: `Remove one or more ${kind}s`,
    about: `Remove one or more ${kind}s. A ${kind} cannot be removed while a service uses it.${kind === "secret" ? " For seven days, 'skein secret restore' brings it back." : ""}`,
    examples: [
      [`skein ${kind} rm app-${kind}`, `Remove a ${kind}`],
      [`skein ${kind} rm $(skein ${kind} ls -q --filter label=app=old)`, `Remove all ${kind}s with a label`],
    ],
    next: `skein ${kind} ls`,
    flags: {},
    arguments: { min: 1 },
    run: (context, _values, names) =>
      removeEach(context, names, (name) => context.api.delete(`/${kind}s/${encodeURIComponent(name)}`)),
  });
}

import { withAuthWarnings } from "../../../client/service/auth-warnings.ts";
import { command } from "../../command.ts";
import { yesFlag } from "../../confirm.ts";
import { removeEach } from "../../for-each-name.ts";

export const remove = command({
  usage: "service rm [OPTIONS] SERVICE [SERVICE...]",
  summary: "Remove one or more services",
  about: "Remove one or more services and stop their tasks. Volumes are not removed.",
  examples: [
    ["skein service rm web", "Remove a service"],
    ["skein service rm $(skein service ls -q)", "Remove all services"],
  ],
  next: "skein service ls",
  flags: { yes: yesFlag },
  arguments: { min: 1 },
  run: (context, _values, names) =>
    withAuthWarnings(context, () =>
      removeEach(context, names, (name) => context.api.delete(`/services/${encodeURIComponent(name)}`)),
    ),
});

import { type Loss, toLossName } from "../../../../model/cluster/loss.ts";
import { parseVariables } from "../../../../model/labels/variables.ts";
import type { ServiceSpec } from "../../../../model/service/spec.ts";
import { listRemovedSafeguards } from "../../../control/gate/safeguards.ts";
import { listServices } from "../history.ts";
import type { Transition } from "../warnings/transition.ts";

/*
 * The losses that only a deploy can cause, because a compose file or a variable was forgotten. `service update` names
 * each setting that it removes, and a rollback returns these settings with the code.
 */

export function listOmissions(transition: Transition): readonly Loss[] {
  return [...listRemovedSafeguards(transition), ...listBlankPasswords(transition)];
}

const passwordPattern =
  /PASSW(OR)?D$|(^|_)(PASS|PW)$|_PWD$|(APP|COOKIE|JWT|SESSION|(^|_|NEXT)AUTH)_SECRET$|^SECRET_KEY(_BASE)?$/i;
/** Published files leave the passwords for other systems blank, which only turns off a feature. */
const optionalPattern = /MAIL|SMTP|IMAP|LDAP|PROXY|EMPTY|RANDOM/i;

/** A new service has no earlier value to compare with, so only a variable's name shows that it protects the service. */
function listBlankPasswords({ stack, before: view, changed }: Transition): readonly Loss[] {
  const blanks = changed.flatMap(({ name, before, after }) =>
    before !== undefined || after === undefined
      ? []
      : listBlankVariables(after.spec)
          .filter((variable) => passwordPattern.test(variable) && !optionalPattern.test(variable))
          .map((variable) => ({ name, variable })),
  );
  if (blanks.length === 0) return [];
  const stacks = [stack, view.stack(stack)?.preview?.parent].filter((each) => each !== undefined);
  const accepted = new Set(
    stacks.flatMap((each) => listServices(view, each)).flatMap(({ spec }) => listBlankVariables(spec)),
  );
  return blanks
    .filter(({ variable }) => !accepted.has(variable))
    .map(({ name, variable }) => ({
      Kind: "variable",
      Name: toLossName("variable", variable),
      Service: name,
      Message: `service ${name} would start with a blank password, because the variable ${variable} is unset or empty: set the variable, check that the .env file exists, or write \${${variable}:-} to allow a blank value`,
    }));
}

function listBlankVariables({ Labels }: ServiceSpec): readonly string[] {
  return [...parseVariables(Labels)].flatMap(([variable, state]) => (state === "blank" ? variable : []));
}

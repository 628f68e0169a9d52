/**
 * Reserved names, which cannot be given to an access grant. In events, "root" identifies the root user on a node,
 * "localhost" identifies clients on the loopback interface, and "skein" identifies the managers.
 */
const reservedNames: readonly string[] = ["root", "localhost", "skein"];

/** Validates the name of an access grant. Returns an error message, or undefined if the name is valid. */
export function validateCallerName(name: string): string | undefined {
  if (reservedNames.includes(name.toLowerCase())) return `the name "${name}" is reserved: choose another name`;
  if (/^[a-zA-Z0-9][\w.+@-]{0,62}$/.test(name)) return undefined;
  return `invalid name "${name.slice(0, 100)}": must be 1 to 63 letters, digits or _.+@-, and start with a letter or digit`;
}

/** Validates a stack name. Returns an error message, or undefined if the name is valid. */
export function validateStackName(stack: string): string | undefined {
  if (/^[a-zA-Z0-9][\w-]{0,62}$/.test(stack)) return undefined;
  return `invalid stack name "${stack.slice(0, 100)}": must be a single name of 1 to 63 letters, digits, _ or -`;
}

/** Validates a stack in a grant, where `STACK--*` stands for the previews of a stack. */
export function validateGrantedStack(stack: string): string | undefined {
  return validateStackName(stack.replace(/(?<=.)--\*$/, ""));
}

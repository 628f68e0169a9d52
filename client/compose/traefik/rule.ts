/** One combination of host and path prefix that a rule matches. */
export interface RuleMatch {
  readonly host: string;
  readonly path: string;
}

type Alternatives = readonly Partial<RuleMatch>[];

const maxRuleLength = 8_192;
const maxAlternatives = 100;
const maxDepth = 16;
const tokenPattern = /\w+\(\s*(?:(?:`[^`]*`|"[^"]*")\s*,?\s*)+\)|&&|\|\||\S/g;

/** Returns undefined unless the rule consists of Host and PathPrefix, and each of its alternatives has a host. */
export function parseRule(rule: string): readonly RuleMatch[] | undefined {
  if (rule.length > maxRuleLength) return undefined;
  const tokens = [...(rule.match(tokenPattern) ?? [])];
  const accept = (token: string): boolean => tokens[0] === token && tokens.shift() !== undefined;
  const readOr = (depth: number): Alternatives | undefined => {
    let left = readAnd(depth);
    while (left !== undefined && accept("||")) {
      const right = readAnd(depth);
      left = right && [...left, ...right];
    }
    return left;
  };
  const readAnd = (depth: number): Alternatives | undefined => {
    let left = readOperand(depth);
    while (left !== undefined && accept("&&")) left = intersect(left, readOperand(depth));
    return left;
  };
  const readOperand = (depth: number): Alternatives | undefined => {
    if (!accept("(")) return parseMatcher(tokens.shift() ?? "");
    const inner = depth < maxDepth ? readOr(depth + 1) : undefined;
    return accept(")") ? inner : undefined;
  };
  const alternatives = readOr(0);
  if (alternatives === undefined || tokens.length > 0) return undefined;
  const matches = alternatives.flatMap(({ host, path = "/" }) => (host === undefined ? [] : [{ host, path }]));
  return matches.length === alternatives.length ? matches : undefined;
}

export function removeTrailingSlash(path: string): string {
  return path.replace(/(?<=.)\/$/, "");
}

/** Traefik 2 accepts several arguments as alternatives. */
function parseMatcher(token: string): Alternatives | undefined {
  const values = [...token.matchAll(/`([^`,]*)`|"([^",]*)"|`[^`]*`|"[^"]*"/g)].map(([, raw, quoted]) => raw ?? quoted);
  // A comma within a value would turn the value into a list.
  if (!values.every((value) => value !== undefined)) return undefined;
  if (/^host\(/i.test(token)) return values.map((host) => ({ host: host.toLowerCase() }));
  return /^pathprefix\(/i.test(token) ? values.map((path) => ({ path: removeTrailingSlash(path) })) : undefined;
}

function intersect(left: Alternatives, right: Alternatives | undefined): Alternatives | undefined {
  if (right === undefined || left.length * right.length > maxAlternatives) return undefined;
  const hasOverlap = left.some((one) => right.some((other) => Object.keys(other).some((key) => key in one)));
  return hasOverlap ? undefined : left.flatMap((one) => right.map((other) => ({ ...one, ...other })));
}

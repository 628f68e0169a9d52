/** Bounds the work of the parsers in this directory. */
export const parserLimits = {
  /** Maximum length of a duration, a size or an enum value. Go formats durations with at most 25 characters. */
  quantityLengthMax: 64,
  /** Maximum length of an IP address or subnet: 45 characters for IPv6, plus 4 for the prefix length. */
  addressLengthMax: 49,
  /** Maximum length of a template. An entire config can be one template. */
  templateLengthMax: 1024 * 1024,
  /** Maximum nesting depth of blocks and parentheses in a template. Each {{else if}} adds one level. */
  templateDepthMax: 500,
  /** Maximum total number of actions and tokens in the templates that share a budget. */
  templateTokensMax: 50_000,
} as const;

/**
 * The timeouts of all end-to-end suites. They only end tests that hang, so they leave room for a slow host that runs two
 * labs.
 */
export const waitTimeoutMs = 180_000;
export const timeouts = {
  testTimeout: 600_000,
  hookTimeout: 600_000,
  expect: { poll: { timeout: waitTimeoutMs, interval: 200 } },
} as const;

import { expect, test } from "vitest";
import { validateServiceLabels } from "./registry.ts";

interface InvalidCase {
  readonly what: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly text: string;
}

const invalidCases: readonly InvalidCase[] = [
  {
    what: "a maximum restart delay that is not a duration",
    labels: { "skein.restart.max-delay": "soon" },
    text: 'label skein.restart.max-delay: "soon" is not a duration such as 30s or 5m',
  },
  {
    what: "an overlong duration",
    labels: { "skein.lost-after": `${"9".repeat(2_000)}h` },
    text: "label skein.lost-after is too long: 2001 characters (maximum: 64)",
  },
  {
    what: "an overlong address list",
    labels: { "skein.publish-on": "10.0.0.1,".repeat(10_000) },
    text: "label skein.publish-on is too long: 90000 characters (maximum: 20000)",
  },
  {
    what: "a negative stable-after duration",
    labels: { "skein.restart.stable-after": "-5s" },
    text: 'label skein.restart.stable-after: "-5s" is not a duration such as 30s or 5m',
  },
  {
    what: "a duration that overflows",
    labels: { "skein.lost-after": "99999999999999h" },
    text: 'label skein.lost-after: "99999999999999h" is not a duration such as 30s or 5m',
  },
  {
    what: "an invalid backoff value",
    labels: { "skein.restart.backoff": "maybe" },
    text: 'label skein.restart.backoff: "maybe" is not one of on, off, true, false',
  },
  {
    what: "an unknown restart label",
    labels: { "skein.restart.max": "5m" },
    text: "label skein.restart.max is unknown",
  },
  {
    what: "a misspelled skein label",
    labels: { "skein.min-availabel": "2" },
    text: "label skein.min-availabel is unknown; valid labels are skein.accept, skein.affinity, skein.autoscale, skein.autoscale.cpu,",
  },
  {
    what: "an unknown pull policy",
    labels: { "skein.pull": "never" },
    text: 'label skein.pull: "never" is not one of always, missing',
  },
  {
    what: "an unknown on-lost policy",
    labels: { "skein.on-lost": "panic" },
    text: 'label skein.on-lost: "panic" is not one of replace, keep, fence',
  },
  {
    what: "a lost-after value without a unit",
    labels: { "skein.lost-after": "20" },
    text: 'label skein.lost-after: "20" is not a duration such as 30s or 5m',
  },
  {
    what: "lost-after combined with on-lost=keep",
    labels: { "skein.on-lost": "keep", "skein.lost-after": "1m" },
    text: "label skein.lost-after cannot be combined with skein.on-lost=keep",
  },
  {
    what: "an interface name in publish-on",
    labels: { "skein.publish-on": "127.0.0.1,eth1" },
    text: 'label skein.publish-on: "127.0.0.1,eth1" is not "all" or a list of addresses or subnets such as',
  },
  {
    what: "nftables syntax in publish-on",
    labels: { "skein.publish-on": "10.0.0.1 accept" },
    text: 'is not "all" or a list of addresses',
  },
  {
    what: "a /33 subnet in publish-on",
    labels: { "skein.publish-on": "10.0.0.0/33" },
    text: 'is not "all" or a list of addresses',
  },
  {
    what: "a non-boolean stopped label",
    labels: { "skein.stopped": "yes" },
    text: 'label skein.stopped: "yes" is not true or false',
  },
  {
    what: "an invalid rebalance value",
    labels: { "skein.rebalance": "always" },
    text: 'label skein.rebalance: "always" is not one of auto, off',
  },
  {
    what: "a non-numeric min-available value",
    labels: { "skein.min-available": "half" },
    text: 'label skein.min-available: "half" is not a number of tasks such as 2, or a percentage such as 50%',
  },
  {
    what: "automatic rebalancing of a fenced service",
    labels: { "skein.rebalance": "auto", "skein.on-lost": "fence" },
    text: 'label skein.rebalance: the value "auto" briefly runs two tasks for the same replica, so it conflicts with skein.on-lost=fence',
  },
];

test.each(invalidCases)("rejects $what", ({ labels, text }) => {
  expect(() => validateServiceLabels(labels)).toThrow(text);
});

test("accepts labels that do not have the `skein.` prefix", () => {
  expect(() => validateServiceLabels({ "com.example.tier": "web", "skein.on-lost": "keep", skein: "" })).not.toThrow();
  expect(() => validateServiceLabels({ constructor: "acme" })).not.toThrow();
});

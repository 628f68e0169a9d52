/*
 * Builds the Prometheus text format directly. A metrics registry would keep one object per line in the leader's memory,
 * and there can be tens of thousands of lines.
 */

export type MetricFamily<Sample> = readonly [name: string, help: string, value: (sample: Sample) => number];
export type LabelledSample = { readonly labels: string };

export function renderFamilies<Sample extends LabelledSample>(
  prefix: string,
  families: readonly MetricFamily<Sample>[],
  all: readonly Sample[],
): string {
  const parts = families.map(([suffix, help, value]) => {
    const name = `${prefix}_${suffix}`;
    const lines = all.map((sample) => `${name}{${sample.labels}} ${value(sample)}\n`);
    return `# HELP ${name} ${help}\n# TYPE ${name} ${name.endsWith("_total") ? "counter" : "gauge"}\n${lines.join("")}`;
  });
  return parts.join("");
}

export function formatLabel(name: string, value: string): string {
  return `${name}="${value.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n")}"`;
}

/*
 * Builds the Prometheus text format directly. A metrics registry would keep one object per line in the leader's memory,
 * and there can be tens of thousands of lines.
 */

export type MetricFamily<Sample> = readonly [suffix: string, help: string, value: (sample: Sample) => number];

/** Declares metrics that have the same labels. The tables of docs/reference/metrics.md are generated from it. */
export interface MetricGroup<Sample, Label extends string> {
  readonly prefix: string;
  readonly labelNames: readonly Label[];
  readonly families: readonly MetricFamily<Sample>[];
}

export type LabelledSample<Label extends string> = { readonly labels: Readonly<Record<Label, string>> };

export function renderGroup<Sample, Label extends string>(
  { prefix, labelNames, families }: MetricGroup<Sample, Label>,
  samples: readonly (NoInfer<Sample> & LabelledSample<NoInfer<Label>>)[],
): string {
  const labelTexts = samples.map(({ labels }) => labelNames.map((name) => formatLabel(name, labels[name])).join());
  const parts = families.map(([suffix, help, value]) => {
    const name = `${prefix}_${suffix}`;
    const lines = samples.map((sample, index) => `${name}{${labelTexts[index]}} ${value(sample)}\n`);
    return `# HELP ${name} ${help}\n# TYPE ${name} ${getMetricType(name)}\n${lines.join("")}`;
  });
  return parts.join("");
}

export function getMetricType(name: string): "counter" | "gauge" {
  return name.endsWith("_total") ? "counter" : "gauge";
}

function formatLabel(name: string, value: string): string {
  return `${name}="${value.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n")}"`;
}

import { parseServiceSpec } from "../../../model/parse/service-spec.ts";
import type { ServiceSpec } from "../../../model/service/spec.ts";
import type { BoundCase } from "./field-bounds.ts";

/** Parses a service spec with the case's fields, as if a client had sent it. */
export function parseCase({ container = {}, task = {} }: BoundCase): ServiceSpec {
  const ContainerSpec = { Image: "busybox:latest", Command: ["/bin/sleep", "60"], ...container };
  return parseServiceSpec({ Name: "web", TaskTemplate: { ...task, ContainerSpec } });
}

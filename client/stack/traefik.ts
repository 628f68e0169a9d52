import type { Service } from "../../model/api/responses.ts";
import type { Api } from "../api/api.ts";
import type { Compose } from "../compose/schema/compose-file.ts";
import type { StackRequest } from "./request.ts";

/** Returns the equivalent routes of the services that have Traefik labels, if nothing reads those labels. */
export async function listRouteHints(api: Api, { stack, compose }: StackRequest): Promise<readonly string[]> {
  const labels = Object.values(compose.services ?? {}).flatMap((service) =>
    Object.keys({ ...service.labels, ...service.deploy?.labels }),
  );
  if (!labels.some((label) => /^traefik\./i.test(label)) || (await mayHaveTraefik(api, compose))) return [];
  // Few files need the converter, and it slows startup.
  const { listTraefikHints } = await import("../compose/traefik/hint.ts");
  return listTraefikHints(stack, compose).map((hint) => hint.replace(/\n$/, ""));
}

async function mayHaveTraefik(api: Api, { services = {} }: Compose): Promise<boolean> {
  if (Object.values(services).some(({ image, command }) => isTraefik(image, command))) return true;
  // A user who is limited to stacks cannot see all services.
  const caller = await api.get("/skein/v1/access/whoami");
  if ((caller.Stacks ?? []).length > 0) return true;
  return (await api.get<readonly Service[]>("/services")).some(({ Spec }) => {
    const { Image, Args } = Spec.TaskTemplate.ContainerSpec;
    return isTraefik(Image, Args);
  });
}

/** The arguments identify a custom image. */
function isTraefik(image: string | undefined, args: readonly string[] | null | undefined): boolean {
  const hasProvider = (args ?? []).some((arg) => /^--providers\.(docker|swarm)/i.test(arg));
  return hasProvider || /(^|[/_-])traefik([:@][^/]*)?$/.test(image ?? "");
}

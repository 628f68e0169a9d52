import { isEngineError } from "../../../base/docker/error.ts";
import type { DockerHttp } from "../../../base/io/docker-client.ts";
import type { EngineInfo } from "../engine.ts";

/** One item in the response of `GET /plugins`. Plugin types have the form "docker.volumedriver/1.0". */
interface PluginResponse {
  readonly Name: string;
  readonly Enabled: boolean;
  readonly Config: { readonly Interface: { readonly Types: readonly string[] | null } };
}

type Plugins = EngineInfo["plugins"];

/** The names that Swarm uses for plugin types. Any other type is named after the plugin's capability. */
const pluginTypeNames: Readonly<Record<string, string>> = {
  volumedriver: "Volume",
  networkdriver: "Network",
  logdriver: "Log",
};

/**
 * Adds the enabled managed plugins (installed with `docker plugin install`) to the list. The engine's `/info` omits
 * managed plugins, except for network plugins.
 */
export async function withManagedPlugins(http: Pick<DockerHttp, "call">, listed: Plugins): Promise<Plugins> {
  const response = await http.call({ path: "/plugins" }).catch((error: unknown) => {
    if (isEngineError(error, "away")) throw error;
    return null; // An authorization plugin may deny this request. Ignore the error, so that the node is not marked as down.
  });
  const managedPlugins = (Array.isArray(response) ? (response as readonly PluginResponse[]) : [])
    .filter(({ Enabled }) => Enabled)
    .flatMap(({ Name: name, Config }) =>
      (Config.Interface.Types ?? []).flatMap((type) => {
        const [, capability] = /^docker\.([^/]+)\//.exec(type) ?? [];
        return capability === undefined ? [] : [{ type: pluginTypeNames[capability] ?? capability, name }];
      }),
    );
  // Sort the plugins, because the engine lists them in random order. A different order would count as a change to the
  // node description, and every such change is written to the Raft log.
  const pluginsByKey = new Map(
    [...listed, ...managedPlugins].map((plugin) => [`${plugin.type} ${plugin.name}`, plugin]),
  );
  return [...pluginsByKey].sort(([left], [right]) => (left < right ? -1 : 1)).map(([, plugin]) => plugin);
}

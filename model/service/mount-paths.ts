/* Recognizes by their paths the mounts that do not hold an application's data. */

const hostInterfaces =
  /\.sock$|^\/$|^\/(proc|sys|dev|usr\/share\/zoneinfo)(\/|$)|^\/(var\/)?run(\/(docker|containerd|dbus|udev|systemd)(\/.*)?|\/)?$|^\/etc\/(localtime|timezone|machine-id)$/;

/** JSON files and the other directories in /etc are left out, because applications keep certificates and state there. */
const configuration =
  /\.(conf|cnf|cfg|ini|toml|ya?ml|pem|crt)$|\/(Caddyfile|conf\.d|sites-(available|enabled))$|^\/docker-entrypoint|^\/etc\/(nginx|apache2|httpd|haproxy|caddy|prometheus|ssl\/certs)$/;

/** Whether the name of a directory in the path shows that an application can do without the files. */
export function isScratchPath(path: string): boolean {
  return /\/(([^/]*[._-])?(caches?|tmp|temp)|logs?|run|node_modules)(\/|$)/i.test(path);
}

/**
 * Whether each host has its own files for this bind mount. Compose files rarely mark configuration as read-only. A user
 * who mounts a data directory over a path such as /tmp wants to keep the files, so both sides must be scratch paths.
 * Kafka's "logs" are its data.
 */
export function isHostProvided(source: string, target: string): boolean {
  if (hostInterfaces.test(source) || configuration.test(target.replace(/\/+$/, ""))) return true;
  return isScratchPath(source) && isScratchPath(target) && !/kafka|kraft/i.test(`${source} ${target}`);
}

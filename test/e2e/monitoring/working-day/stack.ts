export interface Stack {
  readonly name: string;
  /** The published port of the service `web`. */
  readonly port: number;
}

/** The admin's stack. */
export const blog: Stack = { name: "blog", port: 8081 };
/** The only stack that the deployer may see. */
export const shop: Stack = { name: "shop", port: 8082 };

/** `web` serves its greeting and its secret, and exits at startup unless MODE is "live". */
export function formatComposeFile({ name, port }: Stack): string {
  return `name: ${name}
services:
  web:
    image: busybox
    command:
      - sh
      - -ec
      - |
        [ "$$MODE" = live ] || { echo "unknown mode: $$MODE" >&2; exit 7; }
        mkdir /www
        echo "$$GREETING $$(cat /run/secrets/password)" >/www/index.html
        echo "listening on port 80"
        exec httpd -f -h /www
    environment: {GREETING: hello, MODE: live}
    ports: ["${port}:80"]
    secrets: [password]
    configs: [banner]
    healthcheck: {test: wget -qO- 127.0.0.1, interval: 2s, timeout: 20s, retries: 10}
    stop_grace_period: 0s
    deploy:
      replicas: 2
      placement: {constraints: [node.role == worker]}
      update_config: {order: start-first, failure_action: rollback, monitor: 1s}
  db:
    image: busybox
    command: sleep 99999
    volumes: ["data:/data"]
    stop_grace_period: 0s
    x-skein: {volume-move: "on"}
    deploy:
      placement: {constraints: [node.role == worker]}
      update_config: {monitor: 1s}
  report:
    image: busybox
    command: echo report written
    deploy: {mode: replicated-job, labels: {skein.schedule: 0 0 29 2 *}}
volumes:
  data:
secrets:
  password: {environment: PASSWORD}
configs:
  banner: {content: open today}
`;
}

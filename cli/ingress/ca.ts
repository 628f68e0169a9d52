import { command } from "../command.ts";

export const ca = command({
  usage: "ingress ca",
  summary: "Print the certificate of the internal CA",
  about:
    'Print the certificate of the internal CA, which issues certificates for routes with "tls: internal". Clients must trust ' +
    "this certificate. The CA is created when the first such route is deployed, and is separate from the swarm's root CA.",
  examples: [
    ["skein ingress ca", "Print the certificate in PEM format"],
    ["skein ingress ca > skein-ca.crt", "Save the certificate for 'curl --cacert' or a trust store"],
  ],
  next: "skein ingress inspect",
  flags: {},
  arguments: { min: 0, max: 0 },
  run: async ({ api, terminal }) => {
    const { Certificate } = await api.get("/skein/v1/ingress/ca");
    terminal.print(Certificate);
    return 0;
  },
});

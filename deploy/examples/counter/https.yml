# Serves the page at https://counter.test on every node. `npm start` deploys this file together with compose.yml. The
# certificate comes from the cluster's internal CA, because a public CA cannot reach a lab.
services:
  web:
    x-skein:
      http: { host: counter.test, port: 80, tls: internal }

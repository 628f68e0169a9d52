# `skein stack deploy --preview NAME` merges this file into compose.yml.
services:
  web:
    deploy:
      replicas: 1
    x-skein:
      http:
        host: "${SKEIN_PREVIEW}.preview.${SHOP_HOST}"
        allow: "${PREVIEW_ALLOW:-off}"

secrets:
  db_password: !override
    environment: PREVIEW_DB_PASSWORD

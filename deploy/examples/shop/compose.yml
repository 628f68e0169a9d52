name: ${STACK:-shop}

services:
  web:
    build: .
    secrets: [db_password]
    depends_on: [db]
    healthcheck:
      test: python3 -c "import urllib.request as r; r.urlopen('http://127.0.0.1:8000/health')"
      interval: 10s
    deploy:
      replicas: 2
    x-skein:
      http: { host: "${SHOP_HOST:?set it in .env}", port: 8000, tls: "${SHOP_TLS:-auto}" }
      release: { command: python3 migrate.py }

  worker:
    build: .
    command: python3 worker.py
    secrets: [db_password]
    depends_on: [web]

  db:
    image: postgres:17
    environment:
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes:
      - data:/var/lib/postgresql/data
    healthcheck:
      test: pg_isready -U postgres -h 127.0.0.1
      interval: 5s
      start_period: 5m
    x-skein:
      standby: 30s
      backup:
        to: offsite
        schedule: "@daily"
        keep: 7d/4w/6m
        command: pg_dump --clean --if-exists -U postgres postgres
        restore-command: psql -U postgres -q -v ON_ERROR_STOP=1 postgres
        verify: "@weekly"
        verify-command: psql -U postgres -c 'select count(*) from orders'

volumes:
  data:

secrets:
  db_password:
    environment: DB_PASSWORD

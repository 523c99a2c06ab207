# A web application with a database, a migration, a secret, HTTPS and backups.
#
# Copy this folder, and write a password of your own and your host name to .env, which git ignores:
#
#     (umask 077; set -C; printf 'DB_PASSWORD=%s\nDOMAIN=visits.example.com\n' "$(openssl rand -hex 24)" >.env)
#
# `docker compose up` then serves http://127.0.0.1:8000, and `shoal deploy` also https://DOMAIN.
# A cluster needs these settings once:
#
#     shoal route config --acme-accept-terms on --acme-contact ADDRESS
#     shoal volume repository set LOCATION --schedule @daily

services:
  web:
    build: web
    ports: ['127.0.0.1:8000:8000']
    secrets: [db_password]
    restart: always
    healthcheck:
      test: wget -q -O /dev/null http://127.0.0.1:8000/health
      interval: 5s
    depends_on:
      migrate: { condition: service_completed_successfully }
    x-shoal:
      route:
        host: ${DOMAIN:?set it in .env}
        tls: auto

  # A job, because web waits for it to complete. It runs again when schema.sql changes.
  migrate:
    image: postgres:17-alpine
    command:
      - sh
      - -c
      - PGPASSWORD=$$(cat /run/secrets/db_password) psql -h db -U postgres -v ON_ERROR_STOP=1 -1 -f /schema.sql
    secrets: [db_password]
    volumes: ['./schema.sql:/schema.sql:ro']
    depends_on:
      db: { condition: service_healthy }

  db:
    image: postgres:17-alpine
    environment:
      # PostgreSQL reads this only when it creates the database.
      POSTGRES_PASSWORD_FILE: /run/secrets/db_password
    secrets: [db_password]
    volumes: ['data:/var/lib/postgresql/data']
    restart: always
    healthcheck:
      test: pg_isready -h 127.0.0.1 -U postgres
      interval: 5s
      start_period: 1m
    x-shoal:
      backup: { schedule: '@daily', keep: [7d, 4w] }

secrets:
  db_password: { environment: DB_PASSWORD }

volumes:
  data:

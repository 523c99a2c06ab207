# A project for one host: Traefik finds the sites by their containers' labels.
services:
  traefik:
    image: ${REGISTRY}/traefik
    command:
      - --global.checkNewVersion=false
      - --entryPoints.web.address=:80
      - --providers.docker.exposedByDefault=false
      - '--providers.docker.defaultRule=Host(`{{ index .Labels "com.docker.compose.service" }}.test`)'
    ports: ['8088:80']
    volumes: [/srv/docker.sock:/var/run/docker.sock:ro]
    restart: unless-stopped
  db:
    image: ${REGISTRY}/postgres
    volumes: [pg:/var/lib/postgresql/data]
    healthcheck: { test: pg_isready -h 127.0.0.1, interval: 1s, retries: 60 }
    restart: unless-stopped
  web: &site
    build: { context: app, args: [REGISTRY] }
    environment: { PGHOST: db, GREETING: '${GREETING:-hello}' }
    depends_on: { db: { condition: service_healthy } }
    labels: { traefik.enable: 'true' }
    restart: unless-stopped
  admin:
    <<: *site
    environment: { PGHOST: db, GREETING: admin }
  shop:
    <<: *site
    environment: { PGHOST: db, GREETING: shop }
volumes:
  pg:

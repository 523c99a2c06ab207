name: shop
services:
  web:
    image: ${REGISTRY}/nginx:1
    ports: ['8080:80']
    volumes:
      - ./nginx.conf:/etc/nginx/conf.d/default.conf
    stop_signal: SIGQUIT
    restart: always
    depends_on:
      app: { condition: service_healthy }
  app:
    build:
      context: app
      args: { BASE: '${REGISTRY}/gunicorn:1' }
    secrets: [greeting]
    restart: always
    healthcheck:
      test: nc app 8000 </dev/null
      interval: 500ms
    depends_on:
      migrate: { condition: service_completed_successfully }
      cache: { condition: service_started }
  migrate:
    image: ${REGISTRY}/gunicorn:1
    command: python3 /migrations/migrate.py
    volumes:
      - ./migrations:/migrations:ro
      - ./app/postgres.py:/usr/lib/python3/dist-packages/postgres.py:ro
    depends_on:
      db: { condition: service_healthy }
  db:
    image: ${REGISTRY}/postgres:1
    ports: ['127.0.0.1:5432:5432']
    volumes:
      - ./data:/var/lib/postgresql/data
    stop_signal: SIGINT
    restart: always
    healthcheck:
      test: pg_dump --schema-only --host db --username postgres postgres
      interval: 1s
      retries: 30
  cache:
    image: ${REGISTRY}/redis:1
    restart: always
secrets:
  greeting:
    file: greeting.txt

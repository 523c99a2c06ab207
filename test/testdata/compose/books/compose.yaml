x-service: &service
  restart: unless-stopped
  environment: { ROUND: '${ROUND:-1}' }

services:
  db:
    <<: *service
    image: ${REGISTRY}/postgres
    ports: ['0.0.0.0:5432:5432']
    volumes: ['pgdata:/var/lib/postgresql/data']
    deploy: { replicas: '${DB_REPLICAS:-1}' }
  audit:
    <<: *service
    image: ${REGISTRY}/postgres
    ports: ['0.0.0.0:5433:5432']
  queue:
    <<: *service
    image: ${REGISTRY}/rabbitmq
    ports: ['0.0.0.0:5672:5672']
  notes:
    <<: *service
    image: ${REGISTRY}/sqlite
    volumes: ['./data:/data']
    deploy: { replicas: '${NOTES_REPLICAS:-1}' }
  drafts:
    <<: *service
    image: ${REGISTRY}/sqlite
  web:
    <<: *service
    image: ${REGISTRY}/sqlite
    depends_on: [db]
    volumes: ['./uploads:/uploads']
    deploy: { replicas: 3 }

volumes:
  pgdata:

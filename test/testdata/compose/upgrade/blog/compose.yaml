services:
  db:
    build: .
    init: true
    secrets: [motto]
    volumes: ['rows:/var/lib/postgresql/data', 'uploads:/uploads']
    x-shoal:
      backup: { command: echo rows }
  web:
    image: ${IMAGE}
    depends_on: [db]
    volumes: ['./motto.txt:/motto.txt:ro']
    x-shoal:
      route: { host: '${COMPOSE_PROJECT_NAME}.test', port: 80, tls: internal, max_body: 10m }

secrets:
  motto: { file: motto.txt }

volumes:
  rows:
  uploads:

# Each start appends the stored variable WORD to the volume.
services:
  db:
    build: .
    init: true
    command: [sh, -c, 'echo $$WORD >>/data/words; exec sleep 9999']
    environment: { WORD: '${WORD:?}' }
    volumes: ['data:/data']
    deploy: { update_config: { monitor: 1s } }

volumes:
  data:

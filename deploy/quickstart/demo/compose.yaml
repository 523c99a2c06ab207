# The demo of `npm start`, which builds the image and writes DEMO_PORT and DEMO_TOKEN to demo.env in the data root.
# Change this file and run `npm start` again to see a new release.
name: demo

services:
  web:
    image: shoal-demo:3
    command: web
    deploy: { replicas: 3, endpoint_mode: vip }
    ports: ['${DEMO_PORT}:8080']
    environment:
      COUNTER_HOST: counter
      NODE_HOSTNAME: '{{.Node.Hostname}}'
      REPLICA: '{{.Task.Name}}'
    secrets: [token]
    x-shoal: { templates: true }

  counter:
    image: shoal-demo:3
    command: counter
    environment:
      WORD: ${DEMO_WORD:-visit}
      REPLICA: '{{.Task.Name}}'
    secrets: [token]
    volumes: [count:/data]
    x-shoal: { templates: true }

secrets:
  token: { environment: DEMO_TOKEN }

volumes:
  # `npm run stop` deletes the volume of this name.
  count: { name: shoal-demo-count }

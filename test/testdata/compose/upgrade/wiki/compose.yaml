x-shoal:
  updates: apply 00:00-24:00 after 0s

services:
  pages:
    build: .
    init: true
    deploy: { update_config: { monitor: 1s } }
    x-shoal:
      route:
        - { host: wiki.test, port: 80, response_headers: { X-Rule: kept } }
        - { name: admin, host: admin.wiki.test, port: 81, timeout: 2s }
  # No container holds this image, so only its archives outlast a prune.
  spare:
    build: { context: ., args: { TITLE: spare } }
    init: true
    deploy: { replicas: 0 }
  api:
    image: ${IMAGE}-wiki
    deploy: { update_config: { monitor: 1s } }

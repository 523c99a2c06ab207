# Three tiers on two networks, pinned so that every hop crosses hosts. IMAGE is busybox.
version: '3.8'

x-server: &server
  image: ${IMAGE}
  command:
    - sh
    - -c
    - mkdir -p /www; busybox hostname >/www/index.html; trap exit TERM; busybox httpd -f -h /www & wait
  healthcheck:
    test: [CMD, busybox, nc, 127.0.0.1, '80', -e, 'true']
    interval: 1s
    retries: 30

services:
  edge:
    <<: *server
    hostname: edge
    networks: [front]
    ports: ['8081:80']
    deploy:
      labels:
        shoal.depends-on: db:healthy
      placement:
        constraints: [node.hostname == n1]
  api:
    <<: *server
    hostname: 'api-{{.Node.Hostname}}'
    networks:
      front:
        aliases: [backend]
      back:
    configs:
      - source: settings
        target: /etc/api/settings.ini
    deploy:
      mode: global
      placement:
        constraints: [node.hostname != n1, node.hostname != n3]
      update_config:
        monitor: 100ms
  db:
    <<: *server
    hostname: db
    networks: [back]
    volumes: ['data:/data']
    secrets:
      - source: password
        uid: '70'
        gid: '71'
        mode: 0400
    deploy:
      endpoint_mode: dnsrr
      placement:
        constraints: [node.hostname == n3]

networks:
  front:
  back:
    internal: true

volumes:
  data:

secrets:
  password:
    file: ./password.txt

configs:
  settings:
    file: ./settings.ini

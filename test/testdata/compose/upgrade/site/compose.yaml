services:
  web:
    image: ${IMAGE}
    environment: [KEY]
    volumes: ['pages:/pages']

volumes:
  pages:

version: '3.9'
services:
  migrate:
    image: web:1
    environment:
      EXIT_AFTER_MS: 0
    deploy:
      mode: replicated-job
      replicas: 2

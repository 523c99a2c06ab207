# `npm start` adds this file on a node that cannot run overlay networks, such as one without root.
services:
  web:
    network_mode: bridge
    environment:
      COUNTER_HOST: !reset null
  counter: !reset null

# A stack token needs grants for this subnet, address, port and network mode, except in 0.4.0.
services:
  web:
    image: ${IMAGE}
    ports: ['9323:80']
    networks:
      default: { ipv4_address: 172.29.5.5 }
  worker:
    build: .
    init: true
    network_mode: bridge

networks:
  default:
    ipam:
      config: [{ subnet: 172.29.0.0/16 }]

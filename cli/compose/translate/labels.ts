/** The service labels that give a service the behaviour of a Compose container. */
export const ComposeLabel = {
  portAddresses: 'shoal.ports.address',
  healthStartup: 'shoal.health.startup',
  ownName: 'shoal.dns.self',
  vip: 'shoal.vip',
  replaceLost: 'shoal.restart.lost',
  sticky: 'shoal.placement.sticky',
  containerName: 'shoal.container-name',
} as const;

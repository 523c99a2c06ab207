// What this release sends only because 0.7.0 reads it. This release reads none of it. The next release deletes this file, and reserves the
// numbers of these protobuf fields.

/** The fields to add to each message. */
export const forLastRelease = {
  /**
   * The capabilities besides those of `Capability`. A leader of 0.7.0 uses a feature only on a node that lists it. None of them depends
   * on the host: every daemon of 0.7.0 lists them all, except `proxy-rules` while it keeps an older proxy.
   */
  capabilities: [
    'checkpoints',
    'compose',
    'container-options',
    'default-route',
    'file-trees',
    'floating',
    'held-requests',
    'history',
    'image-archives',
    'image-fetches',
    'image-proxies',
    'image-stores',
    'images',
    'isolation',
    'labels',
    'listeners',
    'mesh',
    'mount-owners',
    'named-routes',
    'networks',
    'one-offs',
    'plugins',
    'probe-reports',
    'proxy-rules',
    'route-guards',
    'route-probes',
    'route-rules',
    'secrets',
    'sharing',
    'standby-checks',
    'standbys',
    'streams',
    'templates',
    'traffic',
    'usage',
    'volumes',
  ],
  topology: { hostNames: true, storesListeners: true },
  sessionMessage: { servesPulse: true },
  orderLogsRequest: { paced: true },
  peerReport: { sendsAlarms: true },
  hostFacts: { tracesTraffic: true },
  /** A daemon that is rolled back to 0.7.0 adopts the running proxy. */
  proxyHello: { tellsDrained: true, hasNamedRoutes: true, hasOwnNames: true },
  /** These go into responses of the HTTP API, for a client of 0.7.0. */
  releasePlan: { SupportsRegistryAuth: true, SupportsRecreate: true },
  foundBuild: { StoresKeys: true },
  missingLayers: { CanStage: true },
  stackPaths: { Supported: true },
  /** Without it, a daemon of 0.7.0 turns the questions of a rollback into warnings. */
  planRequest: { KnowsConsent: true },
} as const;

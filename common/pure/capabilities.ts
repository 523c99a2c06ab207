/**
 * Features that a node announces in its description. The scheduler places a task only on nodes that have every capability it needs, so a
 * worker never receives a field that it would ignore. These names are stored: never rename one.
 */
export const Capability = {
  /** The node can mount secrets and configs. */
  secrets: 'secrets',
  /**
   * The node reads a task's networks, node-local ones included, and the topology and members in
   * endpoint messages.
   */
  networks: 'networks',
  /**
   * The node can run overlay networks: the daemon is root and the kernel has the needed features.
   */
  overlay: 'overlay',
  /** The node can run encrypted overlay networks: the host has WireGuard and the node has a key. */
  encryption: 'encryption',
  /** The node follows the topology's `MeshStage`. It also needs `encryption` to leave the first stage. */
  mesh: 'mesh',
  /** The node reports on floating addresses (`proto/floating.proto`). No task needs it. */
  floating: 'floating',
  /** The node tests its paths to other nodes, and answers their tests. */
  paths: 'paths',
  /** The node reads `shoal.*` labels. */
  labels: 'labels',
  /** The node expands all of Go's template language, and templated secrets and configs. */
  templates: 'templates',
  /**
   * The node also reports the engine's managed plugins, so a driver that it does not list is
   * missing.
   */
  plugins: 'plugins',
  /**
   * The node applies privileges, swap settings, generic resources and host options to a container.
   */
  containerOptions: 'container-options',
  /** The node lets a container share namespaces and volumes, and runs its hooks. */
  sharing: 'sharing',
  /** The node refuses the outbound traffic of an isolated task. */
  isolation: 'isolation',
  /** The node refuses an image that configures a barred proxy. */
  imageProxies: 'image-proxies',
  /** The node lists the ports on which its host listens (`proto/usage.proto`). No task needs it. */
  listeners: 'listeners',
  /** The node reports its probes of other nodes, and sends extra heartbeats while it is suspected. */
  probeReports: 'probe-reports',
  /** The node serves byte streams (`proto/streams.proto`). */
  streams: 'streams',
  /** The node measures the CPU and memory of its tasks (`proto/usage.proto`). */
  usage: 'usage',
  /** The node keeps a history of its CPU, memory and route figures (`proto/usage.proto`). */
  history: 'history',
  /** The node fetches and serves pushed images, and may receive the cluster's registry logins. */
  images: 'images',
  /** The node takes a pushed image whose id in its own engine is another. */
  imageStores: 'image-stores',
  /** The node keeps the archives of pushed images that the leader assigns to it. No task needs it. */
  imageArchives: 'image-archives',
  /** The node fetches an image before it has a task for it. No task needs it. */
  imageFetches: 'image-fetches',
  /** The node reports, checks, moves and backs up its volumes (`proto/volumes.proto`). */
  volumes: 'volumes',
  /** The node binds ports to addresses, waits for a first health check, leads a starting task's names to itself, and applies tmpfs options. */
  compose: 'compose',
  /** The node mounts file trees and seeds volumes (`proto/trees.proto`). */
  fileTrees: 'file-trees',
  /** The node applies the label `shoal.files.owners`, and creates mount points in a project's read-only volumes. */
  mountOwners: 'mount-owners',
  /** The node reports the traffic of its HTTP routes (`proto/traffic.proto`). */
  traffic: 'traffic',
  /** The node sends the leader's probes to its tasks (`proto/routes.proto`). No task needs it. */
  routeProbes: 'route-probes',
  /** The node enforces the guards of HTTP routes and reads the PROXY protocol. No task needs it: any other node answers 503 for a guarded route. */
  routeGuards: 'route-guards',
  /** The node serves the default route and the health path. No task needs it: any other node answers 404. */
  defaultRoute: 'default-route',
  /** The node serves several routes of one service, and applies a route's timeout. Both are refused while a node lacks it. */
  namedRoutes: 'named-routes',
  /** The node applies everything of the feature `routeRules`. No task needs it: that feature is refused while a node lacks it. */
  routeRules: 'route-rules',
  /** The node's running proxy knows `routeRules` too, so their first use does not restart it. No task needs it. */
  proxyRules: 'proxy-rules',
  /** The node holds the requests for a sleeping service. No service sleeps while a node that serves routes lacks it. */
  heldRequests: 'held-requests',
  /** The node attaches a client to a task's container, and closes the container's input with the client's. */
  oneOffs: 'one-offs',
  /** The node follows its pairs (`proto/standby.proto`). Its `StandbyReport` says whether the host has DRBD. */
  standbys: 'standbys',
  /** The node flushes a resync before it counts, and computes the checksums of its copies. */
  standbyChecks: 'standby-checks',
  /** The node copies its volumes for a checkpoint. No task needs it. */
  checkpoints: 'checkpoints',
} as const;

export type Capability = (typeof Capability)[keyof typeof Capability];

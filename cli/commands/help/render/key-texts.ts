// What each key of `x-shoal` does, for `shoal help` and docs/reference/x-shoal.md. Links are relative to docs/reference.

/** A key with a label takes its type, default and page from common/pure/labels/labels.ts, unless it has its own here. */
export interface KeyText {
  readonly about: string;
  readonly type?: string;
  readonly default?: string;
  /** The lines below `x-shoal:`. In the section of `composeKeys`, they are those of the service. */
  readonly example: string;
}

export type KeyTexts = Readonly<Record<string, KeyText>>;

const route = (keys: string): string => `route: { host: shop.example.com, ${keys} }`;
const routeWith = (...lines: readonly string[]): string =>
  ['route:', 'host: shop.example.com', ...lines].join('\n  ');

export const projectTexts: KeyTexts = {
  cluster: {
    about:
      "Names the [cluster](../guides/clusters.md) to which the project belongs. The project's commands go to that cluster, and refuse any other.",
    type: 'the name of a cluster',
    default: 'the cluster of your current context',
    example: 'cluster: production',
  },
  updates: {
    about:
      "Makes Shoal [look for newer images](../guides/updates.md#update-on-a-schedule) under the tags that the services use. `notify` sends you a message for each new image. `apply` releases it in the given window, once Shoal has known it for a day or for the time that follows `after`. A service can have this key too, which overrides the project's.",
    type: '`off`, `notify`, or `apply [DAYS] HH:MM-HH:MM [TIME-ZONE] [after DURATION]`',
    default: '`off`',
    example: 'updates: apply Sat,Sun 03:00-05:00 Europe/Berlin',
  },
  checkpoint: {
    about:
      "Says whether a deploy first takes a [checkpoint](releases.md#checkpoints), a copy of the stack's volumes to which you can roll the data back. With `auto`, a deploy takes one if it changes an image or the mounted project files, adds a service or runs a job. A deploy that runs a job or takes a one-way step of a database changes nothing unless its checkpoint succeeds. Any other goes on without one if time or disk space is short. With `required`, no deploy goes on without one.",
    type: '`auto`, `required` or `off`',
    default: '`auto`',
    example: 'checkpoint: required',
  },
  'checkpoint-timeout': {
    about:
      'Limits how long a deploy waits for an [automatic checkpoint](releases.md#checkpoints). The time starts once the nodes have the images. After it, the deploy goes on without a checkpoint. The copy before a job or a one-way step of a database has no such limit.',
    type: 'a duration',
    default: '`3m` if the release stops a service first, and otherwise `30s`',
    example: 'checkpoint-timeout: 10m',
  },
  'checkpoint-pause': {
    about:
      'Limits how long an [automatic checkpoint](releases.md#checkpoints) may pause the containers that use the volumes. If it needs longer, the checkpoint fails.',
    type: 'a duration',
    default:
      "`10s` if the release runs a job, stops a service first or changes a database's version, and otherwise `2s`",
    example: 'checkpoint-pause: 5s',
  },
};

const routes: KeyTexts = {
  'route.host': {
    about:
      'Sends the HTTP requests for these host names to the service. A name can be a wildcard such as `"*.example.com"`, and `"*"` takes the requests that match no other route. `route: shop.example.com` is short for a route with only this key.',
    type: 'a host name, or a list of them',
    example: 'route: { host: [shop.example.com, shop.example.org] }',
  },
  'route.port': {
    about: 'Names the port on which the container listens for the requests of the route.',
    default: "the container's port if `ports` and `expose` name exactly one, and otherwise `80`",
    example: route('port: 8000'),
  },
  'route.tls': {
    about:
      "Serves the route over [HTTPS](../guides/https.md). With `auto`, Shoal gets and renews a certificate from Let's Encrypt or another ACME authority. With `internal`, the cluster signs the certificate itself. `secret:NAME` uses your own certificate. NAME is one of the project's `secrets`, which no service has to mount, or else a secret of the cluster.",
    example: route('tls: auto'),
  },
  'route.path': {
    about:
      'Limits the route to the paths that begin with this prefix. Several services can share a host name in this way, and the longest matching prefix wins.',
    example: route('path: /api'),
  },
  'route.strip_path': {
    about:
      "Removes the route's prefix from each request, so that `/api/users` reaches the container as `/users`.",
    example: route('path: /api, strip_path: true'),
  },
  'route.name': {
    about:
      'Names one of [several routes of a service](../guides/http-routes.md#several-routes-for-one-service), which you write as a list. The name becomes part of the labels of that route. A route inherits no setting from another.',
    type: 'a name',
    default: 'no name for the first route, and its position in the list for each other one',
    example:
      'route:\n  - { host: shop.example.com, port: 8000 }\n  - { name: admin, host: admin.example.com, port: 9000 }',
  },
  'route.protocol': {
    about:
      'Chooses how the proxy talks to the container. Set `h2c` for a gRPC server, or another server that speaks HTTP/2 without TLS. WebSockets need no setting.',
    example: route('protocol: h2c'),
  },
  'route.sticky': {
    about: 'With `cookie`, the proxy sets a cookie that keeps each browser on the same replica.',
    example: route('sticky: cookie'),
  },
  'route.timeout': {
    about:
      'Limits how long the proxy waits for a response to begin. After that time, the visitor gets status 504.',
    example: route('timeout: 10m'),
  },
  'route.probe': {
    about:
      'If a site has few visitors, Shoal requests this path before and after a release, and rolls the release back if the page has stopped working. `off` sends no such request.',
    default: 'the path of the route',
    example: route('probe: /login'),
  },
  'route.redirect_from': {
    about: "Redirects other host names to the route's host, with status 308.",
    example: route('redirect_from: www.shop.example.com'),
  },
  'route.redirects': {
    about:
      'Redirects paths. Each key is an exact path, or a prefix that ends with `/*`. The status is 308, unless you write 302 or 307 after the target.',
    type: 'a mapping from paths to their targets',
    example: routeWith(
      'redirects:',
      '  /blog/*: https://blog.example.com/*',
      '  /sale: /offers 302',
    ),
  },
  'route.request_headers': {
    about: 'Sets or removes headers of each request before the container gets it.',
    type: 'a mapping from header names to values, or to `null` to remove a header',
    example: routeWith('request_headers: { X-Environment: production }'),
  },
  'route.response_headers': {
    about: 'Sets or removes headers of each response before the visitor gets it.',
    type: 'a mapping from header names to values, or to `null` to remove a header',
    example: routeWith(
      'response_headers:',
      '  Strict-Transport-Security: max-age=31536000',
      '  X-Powered-By: null',
    ),
  },
  'route.compress': {
    about:
      'Makes the proxy compress text responses, such as HTML, CSS, JavaScript and JSON, with zstd, Brotli or gzip.',
    example: route('compress: true'),
  },
  'route.error_page': {
    about:
      'Replaces the [page that the proxy shows](../guides/maintenance.md#your-own-error-page) when the service cannot answer, and during maintenance. It never replaces a response of your application.',
    type: 'the path of an HTML file of up to 32 KiB in the project',
    default: 'a plain page',
    example: route('error_page: ./error.html'),
  },
};

const access: KeyTexts = {
  'route.allow': {
    about: 'Admits only visitors with these addresses. All others get status 403.',
    default: 'every address',
    example: route('allow: [192.0.2.0/24, 203.0.113.7]'),
  },
  'route.auth': {
    about:
      'Asks visitors for a user name and a password (HTTP basic authentication). The named secret holds an `htpasswd` file, and the project declares it under its top-level `secrets`. It needs HTTPS on its host, or an explicit `tls: off`.',
    example: route('tls: auto, auth: "secret:staff"'),
  },
  'route.rate_limit': {
    about:
      'Limits how many requests one client may send in a period. Further requests get status 429. Each node counts separately.',
    default: 'no limit',
    example: route('rate_limit: 20/s'),
  },
  'route.connection_limit': {
    about:
      'Limits how many requests and WebSockets one client may have open at a time. Further requests get status 429. Each node counts separately.',
    example: route('connection_limit: 50'),
  },
  'route.max_body': {
    about: "Limits the size of a request's body, such as an upload. A larger one gets status 413.",
    default: 'no limit',
    example: route('max_body: 10m'),
  },
  'route.forward_auth': {
    about:
      'Puts a login service, such as oauth2-proxy or Authelia, in front of the site. The proxy asks that service about each request, and passes the request on only if the answer has a 2xx status.',
    example: route('forward_auth: "login:4180/"'),
  },
  'route.identity_headers': {
    about:
      "Lists the headers that the proxy copies from the login service's answer into the request, such as the user's name. The proxy removes a visitor's own copies of them, and of the usual identity headers such as `Remote-User`.",
    example: routeWith('forward_auth: login:4180/', 'identity_headers: [X-Auth-Request-User]'),
  },
  'route.open': {
    about:
      'Says that the route is open on purpose: its login service may admit a visitor without credentials to its path, and it may lead to pages that another route guards.',
    example: routeWith('forward_auth: login:4180/', 'open: true'),
  },
  'route.auth_only': {
    about:
      'Lets the proxy reach a login service that has no host name of its own. You need this key only if the sites that use the login service are in other stacks.',
    example: 'route: { auth_only: true, port: 9091 }',
  },
};

const releases: KeyTexts = {
  'update.max_errors': {
    about:
      'Fails an update if the new replicas answer too many requests with errors. The value is the number of percentage points by which their share of errors may exceed that of the old replicas. The service needs a route.',
    default: '`5%` for a service that `shoal deploy` gives a route',
    example: 'route: shop.example.com\nupdate: { max_errors: 1% }',
  },
  'update.canary': {
    about:
      'Tries a new version on a share of the requests while all old replicas keep running. The update goes on after the given time, or with `manual` when you run `shoal service promote`. The service needs a route.',
    example: 'route: shop.example.com\nupdate: { canary: "10%:5m" }',
  },
};

const scaling: KeyTexts = {
  'scale.max': {
    about:
      'Turns autoscaling on, and sets the highest number of replicas. Give a target with it: `rate`, `requests` or `cpu`. With several targets, Shoal follows the one that needs the most replicas.',
    example: 'scale: { max: 4, cpu: 70% }',
  },
  'scale.min': {
    about:
      'Sets the lowest number of replicas. With 0, a service with a route stops when it is idle, and the next request starts it again.',
    example: 'scale: { min: 2, max: 6, cpu: 70% }',
  },
  'scale.rate': {
    about:
      'Sets how many requests per second one replica should handle. The service needs a route.',
    example: 'route: shop.example.com\nscale: { max: 4, rate: 200 }',
  },
  'scale.requests': {
    about:
      'Sets how many requests one replica should work on at a time, not counting WebSockets. The service needs a route.',
    example: 'route: shop.example.com\nscale: { max: 4, requests: 50 }',
  },
  'scale.cpu': {
    about: 'Sets how much CPU one replica should use. As in `shoal top`, 100% is one core.',
    example: 'scale: { max: 4, cpu: 70% }',
  },
  'scale.down_after': {
    about: 'Sets how long fewer replicas must have been enough before Shoal removes some.',
    example: 'scale: { max: 4, cpu: 70%, down_after: 10m }',
  },
  'scale.idle': {
    about: 'Sets how long a service with `min: 0` must have had no request before it stops.',
    example: 'route: shop.example.com\nscale: { min: 0, max: 1, idle: 30m }',
  },
};

const cron: KeyTexts = {
  'cron.schedule': {
    about:
      'Makes the service a job that runs on one node at these times. The five fields are minute, hour, day, month and weekday.',
    example: 'cron: { schedule: "30 2 * * *" }',
  },
  'cron.timezone': {
    about: 'Names the time zone in which Shoal reads the schedule.',
    example: 'cron: { schedule: "30 2 * * *", timezone: Europe/Berlin }',
  },
  'cron.overlap': {
    about:
      'Says what happens if a run is due while the previous one is still active. `skip` leaves the new run out, `replace` stops the previous run, and `allow` runs both.',
    example: 'cron: { schedule: "@hourly", overlap: replace }',
  },
};

const data: KeyTexts = {
  mounts: {
    about:
      'Says how Shoal treats [the paths that a service mounts](../guides/deploy.md#files-and-data) under `volumes`. A path of the project is `config` if every deploy should ship it, `data` if it should be uploaded once into a volume, or `empty` if that volume should start empty. A path in the container is `disposable` if the image declares it as a volume and its content may be lost.',
    type: 'a mapping from paths to `config`, `data`, `empty` or `disposable`',
    default: 'Shoal chooses for each path, and the plan shows its choice',
    example: 'mounts: { ./data: empty, /var/cache/app: disposable }',
  },
  'volumes.policy': {
    about:
      "Says whether the service's replicas may use a volume at the same time. With `exclusive`, only one task uses it, as a database needs. With `shared`, all replicas run on the node that has the data. With `per-node`, each node has a separate volume of that name. `volumes: shared` is short for this key.",
    default:
      '`exclusive` for one replica that writes data, `per-node` for a global service, and otherwise `shared`',
    example: 'volumes: { policy: shared }',
  },
  'volumes.paths': {
    about:
      'Lists the host paths that Shoal treats like volumes: it remembers which node has their data, and runs the service there. The service must mount each of them under `volumes`. `shoal deploy` sets this for you. Set it yourself to give a path inside another mounted path a node of its own.',
    type: 'a list of absolute paths that the service mounts',
    example: 'volumes: { policy: exclusive, paths: [/srv/pg] }',
  },
  'volumes.disposable': {
    about:
      'Lists the volumes of the image whose content may be lost, such as a cache. The service can then run on any node. `mounts` with the value `disposable` does the same.',
    example: 'volumes: { disposable: [/var/cache/app] }',
  },
  'backup.schedule': {
    about:
      "Says when Shoal backs up the service's volumes. The times are in UTC, and `none` turns the service's backups off.",
    default: "the cluster's [default schedule](../guides/backup.md#the-default-schedule)",
    example: 'backup: { schedule: "@hourly" }',
  },
  'backup.keep': {
    about:
      'Says which snapshots Shoal keeps after each backup. `7d,4w,6m` keeps seven daily, four weekly and six monthly ones, and `10` keeps the ten newest.',
    default: "that of the cluster's default schedule if the service uses it, and otherwise `all`",
    example: 'backup: { schedule: "@daily", keep: "7d,4w,6m" }',
  },
  'backup.mode': {
    about:
      'Says how a backup gets consistent data. `pause` freezes the containers for a moment. `stop` stops them, for a program whose files are usable only after a clean shutdown. `command` saves the output of `backup.command`.',
    default:
      '`command` if the service has `backup.command`, and otherwise `pause`, or `stop` if a pause would miss writes that a stop saves',
    example: 'backup: { schedule: "@daily", mode: stop }',
  },
  'backup.command': {
    about:
      "Runs this command in the container with `sh -c`, and saves its output as [a dump](../guides/backup.md#back-up-a-database-as-a-dump) instead of the database's files.",
    example: 'backup: { command: pg_dumpall -U postgres }',
  },
  'backup.load': {
    about:
      'Names the command that [reads a dump back](restore.md#loading-dumps) in a restore. Shoal knows it for `pg_dumpall`, and for `mariadb-dump` and `mysqldump` with `--all-databases` or `--databases`.',
    example: 'backup:\n  command: pg_dump -U postgres shop\n  load: psql -U postgres shop',
  },
  'backup.replaces': {
    about:
      "Lists the mounted volumes whose data is in the dump, so that Shoal does not back up their files too. It still backs up the files of the service's other volumes.",
    default: "[the database's own volume](restore.md#what-a-dump-replaces)",
    example: 'backup:\n  command: pg_dumpall -U postgres\n  replaces: [/var/lib/postgresql/data]',
  },
  'backup.rewind': {
    about:
      'Backs up the log of PostgreSQL every half minute, so that you can restore the database to any second of this time.',
    example: 'backup: { rewind: 7d }',
  },
  'logs.keep': {
    about: 'Says how long a node keeps the log of a container after Shoal has removed it.',
    example: 'logs: { keep: 30d }',
  },
  'logs.max_size': {
    about:
      "Limits the compressed size of the logs that each node keeps of the service's removed containers. The node deletes the oldest lines first.",
    example: 'logs: { max_size: 1g }',
  },
};

const balancing: KeyTexts = {
  'lb.affinity': {
    about:
      'With `client-ip`, all connections from one client address go to the same replica. For an HTTP route, use `route.sticky` instead.',
    example: 'lb: { affinity: client-ip }',
  },
  'lb.mode': {
    about:
      "Chooses what forwards the connections to a published port. With `proxy`, Shoal tries another replica if one refuses a connection, but the container sees an address of the node instead of the client's.",
    example: 'lb: { mode: proxy }',
  },
  'lb.proxy_protocol': {
    about:
      "Turns the mode `proxy` on, and sends the client's address in a PROXY protocol header. Your server must expect that header on every published TCP port.",
    example: 'lb: { proxy_protocol: v2 }',
  },
};

const placement: KeyTexts = {
  drain: {
    about:
      'Says how a replica leaves a drained node. With `auto`, its replacement starts first where that is safe. With `stop-first`, the old replica always stops first, so the service never runs an extra container.',
    example: 'drain: stop-first',
  },
  rebalance: {
    about:
      "With `auto`, Shoal [spreads the service's replicas](../guides/nodes.md#rebalancing) evenly again 30 seconds after a node joins or returns. With `manual`, they move only when you run `shoal rebalance`.",
    example: 'rebalance: auto',
  },
  'placement.group': {
    about:
      'Shoal runs services that seem to need each other on the same node, such as Traefik and the sites that it finds through the Docker socket. `none` lets this service run on any node.',
    example: 'placement: { group: none }',
  },
  'placement.sticky': {
    about:
      'Keeps the service on the node on which it first ran. While that node is down or drained, the service waits.',
    default:
      '`true` for a service that depends on its host, as with a device or `network_mode: host`, and otherwise `false`',
    example: 'placement: { sticky: true }',
  },
};

const start: KeyTexts = {
  templates: {
    about:
      "Expands [Go templates](templates.md) in the service's `environment`, for example to give each replica its number or the name of its node.",
    type: '`true` or `false`',
    default: '`false`',
    example: 'templates: true',
  },
  'health.startup': {
    about:
      'Says what happens to a new container that fails its health checks before it has ever been healthy. `fail` stops it. `wait` keeps it running, without traffic, until a check passes.',
    default: '`wait`, or `fail` for a job',
    example: 'health: { startup: fail }',
  },
  'dns.self': {
    about:
      "Lets a starting container resolve its service's name to its own address, as under Compose. A program can then listen on that name.",
    default: '`true`, or `false` for a job',
    example: 'dns: { self: false }',
  },
  depends_on: {
    about:
      "Makes the service wait until other services have started, are healthy or have completed. You rarely need this key, because `shoal deploy` already releases the services in the order of Compose's own `depends_on`.",
    example: 'depends_on: ["login:started"]',
  },
};

/** Two keys have almost the same name. */
export const updateOrUpdates: string =
  "`update` and `updates` are different features. `update` tests a service's new version on real requests, whenever one is released. `updates` makes Shoal look for newer images, and can release them on a schedule.";

/** The keys that you write in a service's `x-shoal`, under the headings of the reference page. */
export const serviceTexts: Readonly<Record<string, KeyTexts>> = {
  'HTTP routes': routes,
  'Passwords, logins and limits': access,
  'Testing a release': releases,
  Autoscaling: scaling,
  'Scheduled jobs': cron,
  'Volumes, backups and logs': data,
  'Load balancing of ports': balancing,
  Placement: placement,
  'Starting a container': start,
};

/** The keys whose labels `shoal deploy` sets from ordinary Compose keys. */
export const composeKeys: KeyTexts = {
  'container.privileged': {
    about: 'Runs the container with all privileges of its host.',
    example: 'privileged: true',
  },
  'container.devices': {
    about: 'Gives the container devices of its node. The task fails on a node that lacks one.',
    example: 'devices: [/dev/dri]',
  },
  'container.gpus': {
    about: 'Gives the container GPUs of its node. It does not reserve them.',
    example: 'gpus: all',
  },
  'container.shm_size': {
    about: "Sets the size of the container's `/dev/shm`.",
    example: 'shm_size: 256m',
  },
  'container.pid': {
    about: 'Lets the container see the processes of its node.',
    example: 'pid: host',
  },
  container_name: {
    about: 'Gives the service a second name, which `exec`, `logs` and `cp` accept.',
    example: 'container_name: shop',
  },
  'share.network': {
    about: 'Runs the container in the network namespace of another service, or without a network.',
    example: 'network_mode: service:login',
  },
  'share.ipc': {
    about: 'Shares the IPC namespace, and so the shared memory, of another service or of the node.',
    example: 'ipc: host',
  },
  'share.pid': {
    about: 'Lets the container see the processes of another service.',
    example: 'pid: service:login',
  },
  'share.volumes': {
    about: 'Mounts the volumes of another service.',
    example: 'volumes_from: [login]',
  },
  'hooks.post_start': {
    about:
      'Runs commands in the container after it has started. It gets no traffic until they have succeeded.',
    example: 'post_start:\n  - { command: chown -R app /data, user: root }',
  },
  'hooks.pre_stop': {
    about: 'Runs commands in the container before Shoal stops it.',
    example: 'pre_stop:\n  - { command: sync }',
  },
  'ports.address': {
    about:
      'Opens a published port only on one address of the nodes. `0.0.0.0` opens it on all, and `cluster` on loopback and to containers.',
    example: 'ports: ["127.0.0.1:5432:5432"]',
  },
  vip: {
    about:
      "Fixes the service's virtual IP address in a network. The address must lie in a subnet that the project gives that network under `ipam`.",
    example: 'networks:\n  backend: { ipv4_address: 10.0.5.254 }',
  },
  'restart.lost': {
    about:
      'Replaces a task whose node is drained or lost, although the service does not restart a container that exits.',
    example: 'restart: "no"',
  },
  files: {
    about: 'Records which files of the project the container mounts, and where.',
    example: 'volumes: ["./conf:/etc/app:ro"]',
  },
};

/** The keys whose labels a command sets. Each example is that command. */
export const commandKeys: KeyTexts = {
  stopped: {
    about: 'Keeps the service stopped, with its replica count, ports and data.',
    example: 'shoal compose stop web',
  },
  stop_timeout: {
    about:
      'Records how long the containers of a stopped service get to exit before they are killed.',
    example: 'shoal compose stop --timeout 30 web',
  },
  pull: {
    about: "Makes the next deploy look the service's image tag up again.",
    example: 'shoal compose pull web',
  },
  'dns.links': {
    about: "Records the aliases of the service's `links` and `external_links`.",
    example: 'shoal deploy',
  },
  'files.owners': {
    about:
      'Records the owner and the mode of a data directory of the project, which the node gives to its empty volume.',
    example: 'shoal deploy',
  },
};

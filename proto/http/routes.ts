/** One HTTP route of a service. */
export interface RouteSummary {
  readonly ServiceID: string;
  readonly Service: string;
  /** The NAME of the labels `shoal.http.NAME.*`. Absent for the route without one. */
  readonly Name?: string;
  /** Empty for a route that only serves forward auth. */
  readonly Hosts: readonly string[];
  readonly Path: string;
  /** One for each host that does not only redirect. */
  readonly URLs: readonly string[];
  readonly StripPath: boolean;
  /** The port on which the tasks listen. */
  readonly Port: number;
  readonly Protocol: 'http' | 'h2c';
  readonly Sticky: 'none' | 'cookie';
  /** The value of `shoal.http.tls`. */
  readonly TLS: string;
  /** The guard labels without `shoal.http.`, such as `max-body=10m`. Absent without guards. */
  readonly Guards?: readonly string[];
  /** Absent without `shoal.http.timeout`. */
  readonly TimeoutSeconds?: number;
  /** The number of healthy tasks that take requests. */
  readonly Tasks: number;
  /** One for each host, with TLS. */
  readonly Certificates: readonly RouteCertificate[];
  /** Why the route, or a part of it, is not served. */
  readonly Problems: readonly string[];
}

/** The certificate of one host. Times are in RFC 3339. */
export interface RouteCertificate {
  readonly Host: string;
  /** The `shoal.http.tls` that applies to the host. Another route of the same host may have set it. */
  readonly Source: string;
  /** `pending` and `failed` mean that there is no certificate. One whose renewal fails stays `valid`, with an `Error`. */
  readonly State: 'pending' | 'failed' | 'valid' | 'expired';
  /** `internal`, or the URL of the ACME directory. */
  readonly Issuer?: string;
  /** Only for a certificate from a secret. */
  readonly ValidFrom?: string;
  readonly ExpiresAt?: string;
  /** When the leader renews the certificate, or tries again after a failure. */
  readonly NextAttemptAt?: string;
  readonly Error?: string;
  readonly FailedAt?: string;
  /** The number of failed attempts in a row. */
  readonly Failures?: number;
}

/** A service's first route, with the `Problems` of each node and the traffic of all the service's routes. */
export interface RouteDetails extends RouteSummary {
  /** Absent for a service with one route. */
  readonly MoreRoutes?: readonly RouteSummary[];
  readonly Traffic: RouteTraffic;
  readonly Recent?: RecentTraffic | undefined;
}

/** The requests of a route in the last `WindowSeconds`, as the nodes have reported them to the managers. */
export interface RecentTraffic {
  readonly WindowSeconds: number;
  /** Newest first. */
  readonly Versions: readonly VersionTraffic[];
  /** The nodes whose figures are incomplete: the node is `silent`, its report is `late`, or its reports are too `recent`. */
  readonly Gaps: readonly {
    readonly Node: string;
    readonly Reason: 'silent' | 'late' | 'recent';
  }[];
}

/** The requests to the tasks of one spec version. */
export interface VersionTraffic {
  /** The service's `Version.Index` that the tasks were made from; 0 for requests that no task was available for. */
  readonly SpecVersion: number;
  readonly Requests: number;
  /** Requests that got a 5xx status, or a response that broke off. */
  readonly Errors: number;
  /** Failed connections and attempts that the proxy repeated on another task. */
  readonly Retried: number;
  /** The total time until the response headers. */
  readonly LatencySumMs: number;
  /** Requests in flight now, without WebSockets. */
  readonly InFlight: number;
  readonly WebSockets: number;
}

/** The requests of a route, summed over the nodes. Each node counts from the start of its proxy process. */
export interface RouteTraffic {
  /** The number of nodes that reported their counts. */
  readonly Nodes: number;
  readonly Requests: number;
  /** Responses with a 4xx status. */
  readonly ClientErrors: number;
  /** Responses with a 5xx status. */
  readonly ServerErrors: number;
  readonly Retries: number;
  /** The total time until the response headers. */
  readonly LatencySumMs: number;
  /** A cumulative histogram of that time, in ascending order. */
  readonly LatencyBuckets: readonly { readonly UpperMs: number; readonly Count: number }[];
}

export interface RouteConfig {
  readonly HTTPPort: number;
  readonly HTTPSPort: number;
  /** Addresses, CIDR ranges, and services as `service:NAME`. */
  readonly TrustedProxies: readonly string[];
  /** The load balancers that send the PROXY protocol. */
  readonly ProxyProtocolFrom: readonly string[];
  /** The connections, and the requests in flight, of one client on a node. Setting 0 restores the default. */
  readonly ClientConnections: number;
  /** True while no limit is set, so that `ClientConnections` applies only when a proxy is nearly full. */
  readonly ClientConnectionsAuto: boolean;
  readonly AccessLog: boolean;
  readonly ACMEDirectory: string;
  readonly ACMEDirectoryInUse: string;
  readonly ACMEAcceptTerms: boolean;
  readonly ACMEContact: string;
  readonly ACMETrustedCA: string;
}

/** A missing field keeps its value. `ACMERetry` repeats the failed orders at once. */
export type RouteConfigChange = {
  readonly [Name in Exclude<keyof RouteConfig, 'ACMEDirectoryInUse' | 'ClientConnectionsAuto'>]?:
    | RouteConfig[Name]
    | undefined;
} & { readonly ACMERetry?: boolean | undefined };

/** A stack whose routes answer 503. */
export interface StackMaintenance {
  readonly Stack: string;
  /** The IP addresses and CIDR ranges that are still served. */
  readonly Allow: readonly string[];
  /** The text for the page. Empty for the default. */
  readonly Message: string;
  readonly RetryAfterSeconds: number;
  /** RFC 3339. */
  readonly Since: string;
  /** False while the stack is removed or has no route. The maintenance then applies to the routes of its next deploy. */
  readonly HasRoutes: boolean;
}

/** With `Enabled`, it replaces all earlier settings. */
export interface MaintenanceChange {
  readonly Enabled: boolean;
  readonly Allow?: readonly string[] | undefined;
  readonly Message?: string | undefined;
  /** The default is 300. */
  readonly RetryAfterSeconds?: number | undefined;
}

/** The provider through which lego publishes the DNS-01 challenges of a zone. */
export interface DnsProviderRequest {
  /** It applies to this name and all below it. The longest zone of a host wins. */
  readonly Zone: string;
  /** lego's code of the provider, such as `rfc2136`. */
  readonly Provider: string;
  /** The provider's environment variables. */
  readonly Variables?: Readonly<Record<string, string>>;
  /** The addresses at which lego looks up the zone, instead of the host's resolvers. */
  readonly Resolvers?: readonly string[];
  /** If not 0, a fixed wait replaces lego's check of the name servers. */
  readonly WaitSeconds?: number;
}

export interface StoredDnsProvider {
  readonly Zone: string;
  readonly Provider: string;
  readonly VariableNames: readonly string[];
  readonly Resolvers: readonly string[];
  readonly WaitSeconds: number;
  readonly UpdatedAt: string;
}

export interface DnsProviderChange {
  readonly Zone: string;
  readonly Warnings: readonly string[];
}

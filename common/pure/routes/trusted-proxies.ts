// The list of `--trusted-proxies`, in which `service:NAME` stands for the tasks of a service.

const prefix = 'service:';

type Trusted = Readonly<Record<'trustedProxies' | 'trustedServices', readonly string[]>>;

export function parseTrustedList(list: readonly string[]): Trusted {
  const services = list.filter((one) => one.startsWith(prefix));
  return {
    trustedProxies: list.filter((one) => !one.startsWith(prefix)),
    trustedServices: services.map((one) => one.slice(prefix.length)),
  };
}

export function trustedList({ trustedProxies, trustedServices }: Trusted): string[] {
  return [...trustedProxies, ...trustedServices.map((name) => prefix + name)];
}

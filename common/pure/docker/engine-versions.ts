// Chooses the API version of Shoal's own calls to an engine. A call without one gets the engine's newest, which may have dropped fields.

/**
 * The engine API version that Shoal's request bodies are written for. From 1.48 on, the engine
 * refuses `net.ipv4.conf.eth0.*` among a container's sysctls, which services may have.
 */
export const preferredApiVersion = '1.47';
/** The newest version whose responses Shoal is known to read. */
export const newestApiVersion = '1.56';

/** The versions that an engine accepts. An unparsable bound is ignored. */
export interface ApiRange {
  readonly minimum: string;
  readonly maximum: string;
}

/** Returns the version in the engine's range that is nearest to `wanted`. */
export function negotiateVersion({ minimum, maximum }: ApiRange, wanted: string): string {
  if (isOlder(maximum, wanted)) return maximum;
  return isOlder(wanted, minimum) ? minimum : wanted;
}

/** True when both have the form `1.41` and `one` is the older. */
export function isOlder(one: string, other: string): boolean {
  return rankOf(one) < rankOf(other);
}

function rankOf(version: string): number {
  const [, major, minor] = /^(\d+)\.(\d+)$/.exec(version) ?? [];
  return Number(major) * 1000 + Number(minor);
}

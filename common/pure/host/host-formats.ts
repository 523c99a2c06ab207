// What a node says about its host. These texts are stored formats without users' words, so never change one.

/** The packages that a floating address needs, as the `error` of a node's report. */
export const missingPackage = {
  keepalived: 'keepalived is not installed',
  arping: 'arping is not installed (package iputils-arping)',
} as const;

export function addressDescription(address: string, device: string): string {
  return `address ${address} of ${device}`;
}

/** The device that has the address; undefined if the networks have it only as a route or a resolver, or not at all. */
export function deviceWith(
  networks: readonly { readonly description: string }[] | undefined,
  address: string,
): string | undefined {
  const prefix = addressDescription(address, '');
  const found = networks?.find(({ description }) => description.startsWith(prefix));
  return found?.description.slice(prefix.length);
}

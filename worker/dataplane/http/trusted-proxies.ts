import { parseIpv4 } from '../../../common/pure/ipv4.ts';
import { parseIpv6 } from '../../../common/pure/ipv6.ts';

interface Range {
  /** The address as 16-bit words: two for IPv4, eight for IPv6. */
  readonly words: readonly number[];
  readonly prefix: number;
}

/** The clients whose forwarding headers the proxy believes. */
export class TrustedProxies {
  readonly #ranges: readonly Range[];

  /** @param ranges IP addresses or CIDR ranges. A malformed one matches nothing. */
  constructor(ranges: readonly string[]) {
    this.#ranges = ranges.flatMap((text) => parseRange(text) ?? []);
  }

  has(address: string): boolean {
    if (this.#ranges.length === 0) return false;
    const words = wordsOf(address);
    return words !== undefined && this.#ranges.some((range) => contains(range, words));
  }
}

/** True for an IPv4 or IPv6 address. */
export function isIpAddress(text: string): boolean {
  return wordsOf(text) !== undefined;
}

function parseRange(text: string): Range | undefined {
  const parts = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(text);
  const words = wordsOf(parts?.[1] ?? '');
  if (words === undefined) return undefined;
  const prefix = Number(parts?.[2] ?? words.length * 16);
  return prefix <= words.length * 16 ? { words, prefix } : undefined;
}

function contains({ words, prefix }: Range, address: readonly number[]): boolean {
  if (words.length !== address.length) return false;
  return words.every((word, index) => {
    const hostBits = Math.min(16, Math.max(0, (index + 1) * 16 - prefix));
    return (word ^ (address[index] ?? 0)) >> hostBits === 0;
  });
}

function wordsOf(address: string): readonly number[] | undefined {
  const ipv4 = parseIpv4(address);
  return ipv4 === undefined ? parseIpv6(address) : [ipv4 >>> 16, ipv4 & 0xffff];
}

import { parseIpv4 } from './ipv4.ts';
import { parseIpv6 } from './ipv6.ts';

interface Range {
  /** The address as 16-bit words: two for IPv4, eight for IPv6. */
  readonly words: readonly number[];
  readonly prefix: number;
}

/** A list of IPv4 and IPv6 addresses and CIDR ranges. */
export class AddressRanges {
  readonly #ranges: readonly Range[];
  readonly #enclaves: readonly Range[];

  /**
   * @param ranges IP addresses or CIDR ranges. A malformed one matches nothing.
   * @param enclaves subnets that a wider range leaves out, unless that is `/0`
   */
  constructor(ranges: readonly string[], enclaves: readonly string[] = []) {
    this.#ranges = ranges.flatMap((text) => parseRange(text) ?? []);
    this.#enclaves = enclaves.flatMap((text) => parseRange(text) ?? []);
  }

  has(address: string): boolean {
    if (this.#ranges.length === 0) return false;
    const words = clientWords(address);
    if (words === undefined) return false;
    const minPrefix = this.#enclaves.find((subnet) => contains(subnet, words))?.prefix ?? 0;
    return this.#ranges.some(
      (range) => (range.prefix >= minPrefix || range.prefix === 0) && contains(range, words),
    );
  }
}

/** True for an IPv4 or IPv6 address. */
export function isIpAddress(text: string): boolean {
  return wordsOf(text) !== undefined;
}

/** True for an IP address or a CIDR range. */
export function isAddressRange(text: string): boolean {
  return parseRange(text) !== undefined;
}

/** Names the client that an address belongs to: an IPv4 address, or an IPv6 /64, because one subscriber gets all of that. */
export function clientKey(address: string): string {
  return (clientWords(address) ?? []).slice(0, 4).join(':');
}

/** Reads an IPv4-mapped IPv6 address as the IPv4 address. */
function clientWords(address: string): readonly number[] | undefined {
  const words = wordsOf(address);
  return words !== undefined && isMapped(words) ? words.slice(6) : words;
}

function isMapped(words: readonly number[]): boolean {
  return words[5] === 0xffff && words.slice(0, 5).every((word) => word === 0);
}

function parseRange(text: string): Range | undefined {
  const parts = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(text);
  const words = wordsOf(parts?.[1] ?? '');
  if (words === undefined) return undefined;
  const prefix = Number(parts?.[2] ?? words.length * 16);
  if (prefix > words.length * 16) return undefined;
  return prefix >= 96 && isMapped(words)
    ? { words: words.slice(6), prefix: prefix - 96 }
    : { words, prefix };
}

function contains({ words, prefix }: Range, address: readonly number[]): boolean {
  if (words.length !== address.length) return false;
  return words.every((word, index) => {
    const hostBits = Math.min(16, Math.max(0, (index + 1) * 16 - prefix));
    return (word ^ (address[index] ?? 0)) >> hostBits === 0;
  });
}

/** Splits an IPv4 or IPv6 address into 16-bit words. */
export function wordsOf(address: string): readonly number[] | undefined {
  const ipv4 = parseIpv4(address);
  return ipv4 === undefined ? parseIpv6(address) : [ipv4 >>> 16, ipv4 & 0xffff];
}

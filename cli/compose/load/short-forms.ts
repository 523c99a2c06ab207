// Parsers of the one-line forms of ports, mounts, devices and commands. No error quotes its input.
import { parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import { parseIpv6 } from '../../../common/pure/net/ipv6.ts';
import { type PlainObject, refuse } from './tree.ts';

const portForm = 'it must be [[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]';

/** Parses a port or a range of ports into one long form for each target. */
export function parsePorts(text: string): PlainObject[] {
  const parts = text.split(':');
  const [targets = '', given = ''] = (parts.pop() ?? '').split('/');
  const published = parts.pop() ?? '';
  const address = parts.join(':').replace(/^\[(.*)\]$/, '$1');
  const protocol = given.toLowerCase() || 'tcp';
  if (!['tcp', 'udp', 'sctp'].includes(protocol)) refuse('the protocol must be tcp, udp or sctp');
  if (address !== '' && !isAddress(address)) refuse(`${portForm}, with an IP address`);
  const [first, last] = portRange(targets);
  const [from, to] = published === '' ? [] : portRange(published);
  if (from !== undefined && first !== last && (to ?? 0) - from !== last - first)
    refuse('the published range and the target range must have the same length');
  const ports = Array.from({ length: last - first + 1 }, (_, offset) => {
    const range = first === last && from !== to ? `${from}-${to}` : String((from ?? 0) + offset);
    const host = { host_ip: address, published: from === undefined ? undefined : range };
    return { mode: 'ingress', ...host, target: first + offset, protocol };
  });
  // Compose lists a range in the order of the ports' text.
  return ports.sort((left, right) => (String(left.target) < String(right.target) ? -1 : 1));
}

function portRange(text: string): [number, number] {
  const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? refuse(portForm);
  if (Number(last) > 65_535) refuse('a port must be at most 65535');
  if (Number(first) > Number(last)) refuse('a range of ports must start with the lower one');
  return [Number(first), Number(last)];
}

export function isAddress(text: string): boolean {
  return parseIpv4(text) !== undefined || parseIpv6(text) !== undefined;
}

/** Parses `[SOURCE:]TARGET[:OPTIONS]`. Like Compose, it ignores options that it does not know. */
export function parseMount(text: string): PlainObject {
  // A single letter before a colon is a Windows drive.
  const parts = [...`${text}:`.matchAll(/((?:\p{L}:(?!$))?[^:]*):/gu)].map(
    (match) => match[1] ?? '',
  );
  if (text.length <= 2 && text !== '') return { type: 'volume', target: text };
  if (parts.length > 3 || parts.includes('')) refuse('it must be [SOURCE:]TARGET[:OPTIONS]');
  const [source = '', target, flags = ''] = parts;
  if (target === undefined) return { type: 'volume', target: source, volume: {} };
  const last = (pattern: RegExp): string | undefined =>
    flags.split(',').findLast((flag) => pattern.test(flag));
  const isBind = /^(?:[./~]|\\\\|\p{L}:)/u.test(source);
  const bind = { selinux: last(/^[zZ]$/), propagation: last(/^r?(?:private|shared|slave)$/) };
  const nocopy = last(/^nocopy$/) !== undefined;
  return {
    type: isBind ? 'bind' : 'volume',
    source,
    target,
    read_only: last(/^r[ow]$/) === 'ro',
    bind: isBind || (bind.selinux ?? bind.propagation) !== undefined ? bind : undefined,
    volume: !isBind || nocopy ? { nocopy } : undefined,
  };
}

export function parseDevice(text: string): PlainObject {
  const [source, target, permissions = 'rwm', ...rest] = text.split(':');
  if (rest.length > 0) refuse('it must be SOURCE[:TARGET[:PERMISSIONS]]');
  return { source, target: target || source, permissions };
}

/** Parses `NAME=ADDRESS` or `NAME:ADDRESS`, with one address or several between commas. */
export function parseHost(text: string): [string, string[]] {
  const at = text.includes('=') ? text.indexOf('=') : text.indexOf(':');
  if (at < 1) refuse('it must be NAME=ADDRESS');
  return [text.slice(0, at), text.slice(at + 1).split(',')];
}

const commandToken =
  /([ \t\r\n]+)|'([^']*)'|"([^"\\]*(?:\\[^][^"\\]*)*)"|\\([^])|([\w/.=-]+|[^'"\\])/y;

/**
 * Splits a command into words. No shell runs it, so, as in Compose, it ends at the first unquoted
 * `;`, `&`, `|`, `<` or `>`.
 */
export function parseCommand(text: string): { words: string[]; isCut: boolean } {
  const pattern = new RegExp(commandToken);
  const words: string[] = [];
  let word: string | undefined;
  let isCut = false;
  /** The character that ends the `$(…)` or `…` which is being read. */
  let closer: string | undefined;
  while (pattern.lastIndex < text.length && !isCut) {
    const [all, space, single, double, escaped, bare = ''] =
      pattern.exec(text) ?? refuse('it has a quote or a backslash without its end');
    if (closer === undefined && space !== undefined) {
      if (word !== undefined) words.push(word);
      word = undefined;
    } else if (closer === undefined && /[;&|<>]/.test(bare)) {
      isCut = true;
      if (bare === '>' && /^\d/.test(word ?? '')) word = undefined;
    } else {
      if (bare === closer) closer = undefined;
      else if (closer === undefined) closer = closerOf(bare, word);
      const quoted = single ?? (double ?? (escaped && all))?.replaceAll(/\\([^])/g, unescape);
      word = (word ?? '') + (quoted ?? all);
    }
  }
  if (closer !== undefined) refuse(`it lacks a closing ${closer}`);
  return { words: word === undefined ? words : [...words, word], isCut };
}

function closerOf(character: string, word = ''): string | undefined {
  if (character === '`') return '`';
  if (character === '(' && word.endsWith('$')) return ')';
  if (/[()]/.test(character)) refuse('it has a parenthesis outside quotes');
  return undefined;
}

function unescape(_: string, character: string): string {
  return { n: '\n', t: '\t' }[character] ?? character;
}

import type { Entropy } from '../../common/ports/entropy.ts';

/** `SWMTKN-1-<sha256 of the root's DER in base 36, 50 characters>-<128-bit secret in base 36, 25 characters>`, as swarm mode's. */
const digestLength = 50;
const secretLength = 25;
const secretBytes = 16;

/** Makes a join token whose digest pins `rootDigest`, so that a joining node knows the cluster on first contact. */
export function newJoinToken(rootDigest: Uint8Array, entropy: Entropy): string {
  return `SWMTKN-1-${rootDigestText(rootDigest)}-${newSecret(entropy)}`;
}

/** A token for the same root as `token`, with a new secret. */
export function rotateJoinToken(token: string, entropy: Entropy): string {
  return `${token.slice(0, token.lastIndexOf('-'))}-${newSecret(entropy)}`;
}

function newSecret(entropy: Entropy): string {
  return base36(entropy.bytes(secretBytes)).padStart(secretLength, '0');
}

/** The parts of a parsed join token. */
export interface JoinToken {
  /** Digest of the root CA certificate, formatted by `rootDigestText`. */
  readonly rootDigest: string;
  /** The secret, from which a manager determines the joining node's role. */
  readonly secret: string;
}

const form = new RegExp(
  `^SWMTKN-1-([0-9a-z]{${String(digestLength)}})-([0-9a-z]{${String(secretLength)}})$`,
);

/** Parses a join token. Returns undefined if `text` is malformed. */
export function parseJoinToken(text: string): JoinToken | undefined {
  const [, rootDigest, secret] = form.exec(text) ?? [];
  return rootDigest === undefined || secret === undefined ? undefined : { rootDigest, secret };
}

/**
 * Compares a presented join token with the stored one in constant time. An empty stored token never
 * matches.
 */
export function hasSecretOf(text: string, token: string): boolean {
  if (token === '') return false;
  let difference = text.length ^ token.length;
  for (let at = 0; at < token.length; at += 1) {
    difference |= token.charCodeAt(at) ^ (at < text.length ? text.charCodeAt(at) : 0);
  }
  return difference === 0;
}

/** Formats the SHA-256 digest of a root certificate's DER as it appears in join tokens. */
export function rootDigestText(rootDigest: Uint8Array): string {
  return base36(rootDigest).padStart(digestLength, '0');
}

function base36(bytes: Uint8Array): string {
  let value = 0n;
  for (const byte of bytes) value = value * 256n + BigInt(byte);
  return value.toString(36);
}

import { ShoalError } from '../../common/pure/errors.ts';

/** The oldest minor version of Docker API 1.x that Shoal supports. */
export const apiMinorMin = 24;
/**
 * Shoal serves its own routes up to this minor API version with any engine, and offers it while the
 * engine's version is unknown.
 */
const apiMinorOwn = 50;

interface ApiVersion {
  readonly major: number;
  readonly minor: number;
}

/**
 * Returns the newest minor API version to offer: the engine's, since most calls pass through. Newer
 * versions only add fields to the swarm routes.
 * @param engineVersion such as `1.41`; undefined if the engine has never responded
 */
export function offeredMinor(engineVersion: string | undefined): number {
  const engine = engineVersion === undefined ? undefined : parseApiVersion(engineVersion);
  return Math.max(apiMinorMin, engine?.major === 1 ? engine.minor : apiMinorOwn);
}

/** The oldest minor version in which every call works. @param engineMinimum the engine's `MinAPIVersion`; empty when unknown. */
export function oldestMinor(engineMinimum: string): number {
  const engine = parseApiVersion(engineMinimum);
  return Math.max(apiMinorMin, engine?.major === 1 ? engine.minor : 0);
}

/**
 * Returns the minor API version for a response. It may be newer than the offered one: the client
 * may have negotiated while the engine was down.
 * @param asked the version in the path; undefined means the newest offered
 * @param engineVersion as for `offeredMinor`. While it is unknown no version is too new: a client
 *   may have negotiated it before a restart.
 * @throws ShoalError `invalidArgument {clientVersion, minimum | maximum}` if out of range;
 *   `maximum` is the offered version
 */
export function negotiateMinor(
  asked: string | undefined,
  engineVersion: string | undefined,
): number {
  const offered = offeredMinor(engineVersion);
  if (asked === undefined) return offered;
  const version = parseApiVersion(asked) ?? { major: 0, minor: 0 };
  if (version.major < 1 || (version.major === 1 && version.minor < apiMinorMin)) {
    throw refusal(asked, 'minimum', apiMinorMin);
  }
  const newest = engineVersion === undefined ? Infinity : Math.max(apiMinorOwn, offered);
  if (version.major > 1 || version.minor > newest) {
    throw refusal(asked, 'maximum', offered);
  }
  return version.minor;
}

/** True when the version of a path's prefix is newer than `offered`. */
export function isBeyond(asked: string | undefined, offered: number): boolean {
  const version = parseApiVersion(asked ?? '');
  return version?.major === 1 && version.minor > Math.max(apiMinorOwn, offered);
}

/** Formats a minor API version: 41 becomes `1.41`. */
export function apiVersionText(minor: number): string {
  return `1.${minor}`;
}

function refusal(clientVersion: string, bound: 'minimum' | 'maximum', minor: number): ShoalError {
  return new ShoalError('invalidArgument', 'unsupported API version', {
    fields: { clientVersion, [bound]: apiVersionText(minor) },
  });
}

function parseApiVersion(text: string): ApiVersion | undefined {
  const match = /^(\d{1,9})(?:\.(\d{1,9}))?$/.exec(text);
  if (match === null) return undefined;
  return { major: Number(match[1]), minor: Number(match[2] ?? 0) };
}

import { crc32 } from 'node:zlib';

import type { Disk } from '../../common/ports/disk.ts';
import type { Log } from '../../common/ports/log.ts';
import { concatBytes } from '../../common/pure/text/bytes.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { errorOf } from '../../common/run/failures.ts';
import { replaceFile } from '../../common/run/replace-file.ts';
import {
  decodeProxyEndpoints,
  encodeProxyEndpoints,
  newProxyRoute,
  type ProxyEndpoints,
  type ProxyRoute,
} from '../../proto/gen/node.ts';
import { hasSameGuards } from '../dataplane/http/same-guards.ts';

/**
 * The endpoints file starts with "SHPE" and the format version (32 bits each, little endian),
 * followed by the payload's CRC-32 and the payload.
 */
const magic = 0x45504853;
/** Stored files of the versions 1 and 2 have the same layout. */
const formatVersion = 3;
const headerBytes = 12;

/**
 * Persists the endpoints that the proxy last served, for its next start.
 *
 * The file is only a cache: it is not fsynced, and an unreadable file counts as missing. The daemon
 * sends the current endpoints as soon as it connects.
 */
export class EndpointsFile {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #log: Log;

  constructor(disk: Disk, path: string, log: Log) {
    this.#disk = disk;
    this.#path = path;
    this.#log = log;
  }

  /**
   * Reads the persisted endpoints. Returns undefined when the file is missing, unreadable or
   * corrupt.
   */
  async load(): Promise<ProxyEndpoints | undefined> {
    try {
      const bytes = await this.#disk.readFile(this.#path);
      const endpoints = decode(bytes);
      if (endpoints === undefined) this.#log.at('warn', 'endpoint snapshot is damaged', {});
      return endpoints;
    } catch (error) {
      if (!isShoalError(error)) throw error;
      if (error.code !== 'notFound')
        this.#log.at('warn', 'endpoint snapshot cannot be read', { error });
      return undefined;
    }
  }

  /**
   * Replaces the file atomically. A failure is only logged: the next proxy then starts with older
   * endpoints or waits for the daemon. Older endpoints that lack a guard are removed.
   */
  async save(endpoints: ProxyEndpoints): Promise<void> {
    const target = { path: this.#path, isDurable: false };
    try {
      await replaceFile(this.#disk, target, (file) => file.write(0, encode(endpoints)));
    } catch (error) {
      if (!isShoalError(error)) throw error;
      this.#log.at('warn', 'endpoint snapshot cannot be written', { error });
      if (lacksGuards(await this.load(), endpoints)) await this.remove();
    }
  }

  async remove(): Promise<void> {
    const error = await errorOf(this.#disk.remove(this.#path));
    if (error) this.#log.at('warn', 'endpoint snapshot cannot be removed', { error });
  }
}

/** True if `old` has a service without the guards that one of its routes has in `current`. */
function lacksGuards(old: ProxyEndpoints | undefined, current: ProxyEndpoints): boolean {
  const byService = Map.groupBy(old?.http?.routes ?? [], ({ serviceId }) => serviceId);
  return (current.http?.routes ?? []).some((now) => {
    const own = byService.get(now.serviceId);
    if (own === undefined || hasSameGuards(now, newProxyRoute())) return false;
    const covers = ({ pathPrefix, hosts }: ProxyRoute): boolean =>
      own.length === 1 ||
      (pathPrefix === now.pathPrefix && now.hosts.every((host) => hosts.includes(host)));
    return !own.some((one) => covers(one) && hasSameGuards(one, now));
  });
}

function encode(endpoints: ProxyEndpoints): Uint8Array {
  const payload = encodeProxyEndpoints(endpoints);
  const header = new DataView(new ArrayBuffer(headerBytes));
  header.setUint32(0, magic, true);
  header.setUint32(4, formatVersion, true);
  header.setUint32(8, crc32(payload), true);
  return concatBytes([new Uint8Array(header.buffer), payload]);
}

function decode(bytes: Uint8Array): ProxyEndpoints | undefined {
  if (bytes.length < headerBytes) return undefined;
  const header = new DataView(bytes.buffer, bytes.byteOffset, headerBytes);
  const payload = bytes.subarray(headerBytes);
  const isWhole =
    header.getUint32(0, true) === magic &&
    [1, 2, formatVersion].includes(header.getUint32(4, true)) &&
    header.getUint32(8, true) === crc32(payload);
  return isWhole ? decodeProxyEndpoints(payload) : undefined;
}

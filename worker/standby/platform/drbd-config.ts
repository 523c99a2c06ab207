import { isIP } from 'node:net';
import { invalid } from '../../../common/pure/errors.ts';
import { copyDeviceName } from '../../../common/pure/standby/standby-paths.ts';
import type { CopySpec, PairLink } from '../../../proto/ports/standby-host.ts';
import { scriptPath } from './run-files.ts';

/** drbdadm needs addresses also for a resource that it does not connect. */
const noLink: PairLink = { address: '127.0.0.1', peerAddress: '127.0.0.2' };

/** A configuration that 0.4.0 has stored lacks it. */
export const resyncHandler = 'before-resync-target';

/**
 * A whole configuration for `drbdadm -c`.
 *
 * - `_this_host` still matches after the host has lost its name or the tunnel's address.
 * - The shared secret is no secret. It keeps a copy from connecting to another pair that had the port.
 * - DRBD does not fence a primary without a disk. Only `suspend-io` keeps it from acknowledging a
 *   write that reached its failed disk alone.
 * - `call-local-io-error` also detaches the disk.
 * - A resync after a crash may cover the whole copy. Checksums skip the equal blocks.
 * - Nothing uses `verify-alg`, but DRBD connects only to a peer that has the same.
 * - With a timeout, drbdadm would stop waiting for the handler.
 */
export function drbdConfig(copy: CopySpec, metaDevice: string, link: PairLink = noLink): string {
  const name = copyDeviceName(copy.copyId);
  return `global {
  usage-count no; disable-ip-verification;
  cmd-timeout-short 0; cmd-timeout-medium 0; cmd-timeout-long 0;
}
resource ${name} {
  device minor ${copy.minor}; disk /dev/mapper/${name}; meta-disk ${metaDevice};
  options { on-no-data-accessible suspend-io; }
  net {
    protocol C; ping-int 3; ping-timeout 20; timeout 25; connect-int 3; ko-count 8;
    csums-alg sha256; verify-alg crc32c; cram-hmac-alg sha256; shared-secret "${copy.pairId}";
  }
  disk {
    fencing resource-and-stonith; on-io-error call-local-io-error;
    c-plan-ahead 10; c-fill-target 1M; c-min-rate 10M; c-max-rate 100M;
  }
  handlers {
    fence-peer "exec /bin/sh ${scriptPath} fence-peer ${copy.copyId}";
    local-io-error "exec /bin/sh ${scriptPath} disk-failed ${copy.copyId}";
    ${resyncHandler} "exec /bin/sh ${scriptPath} begin-resync ${copy.copyId}";
    after-resync-target "exec /bin/sh ${scriptPath} flush ${copy.copyId}";
  }
  _this_host { address ${endpoint(link.address)}:${copy.port}; }
  _remote_host { address ${endpoint(link.peerAddress)}:${copy.port}; }
}
`;
}

function endpoint(address: string): string {
  if (isIP(address) === 0) throw invalid(`${JSON.stringify(address)} is no IP address`);
  return isIP(address) === 6 ? `ipv6 [${address}]` : `ipv4 ${address}`;
}

/** The link in a text of `drbdConfig`. */
export function configuredLink(config: string): PairLink | undefined {
  const [address, peerAddress] = [...config.matchAll(/address ipv\d \[?([^\s\]]+)\]?:\d+;/g)].map(
    (match) => match[1],
  );
  if (address === undefined || peerAddress === undefined || address === noLink.address)
    return undefined;
  return { address, peerAddress };
}

/** What the resources of others use, in configuration files or in the output of `drbdsetup show`. */
export function foreignClaims(text: string): {
  readonly minors: number[];
  readonly ports: number[];
} {
  const foreign = text
    .replaceAll(/#.*/g, '')
    .split(/^\s*resource\s+"?/m)
    .filter((resource) => !resource.startsWith(copyDeviceName('')))
    .join('\n');
  const numbers = (pattern: RegExp): number[] =>
    [...foreign.matchAll(pattern)].map((match) => Number(match[1]));
  return {
    minors: numbers(/(?:\bminor\s+|\/dev\/drbd)(\d+)/g),
    ports: numbers(/\b(?:address|floating)\s[^;{]*:(\d+)\s*[;{]/g),
  };
}

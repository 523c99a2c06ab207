import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { connect } from 'node:net';
import { networkInterfaces } from 'node:os';
import { readKernelFile } from '../../../common/platform/host-gauges.ts';
import { unlessThrown } from '../../../common/pure/errors.ts';
import { parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import { isFloatingLabel, type HostAddress } from '../../dataplane/floating/placement.ts';
import type { FloatingHost, VrrpInstance } from '../port.ts';
import { runAddressProgram } from './address-program.ts';
import { Keepalived } from './keepalived.ts';
import { deadlines } from '../../deadlines.ts';
import { missingPackage } from '../../../common/pure/host/host-formats.ts';

const probeMs = 2000;
const foreignConfig = '/etc/keepalived';

/** The host's interfaces without floating addresses, which must never count as the node's own. */
export function ownInterfaces(): ReturnType<typeof networkInterfaces> {
  return Object.fromEntries(
    Object.entries(networkInterfaces()).filter(([label]) => !isFloatingLabel(label)),
  );
}

export class NodeFloatingHost implements FloatingHost {
  readonly #directory: string;
  readonly #program: string;
  readonly #path = `${process.env['PATH'] ?? '/usr/bin:/bin'}:/usr/sbin:/sbin`;
  #addresses: readonly HostAddress[] = [];

  /** @param program `--address-program` */
  constructor(nodeId: string, program = '') {
    // Containers mount /run/shoal, and keepalived runs the scripts in this directory as root.
    this.#directory = `/run/shoal-floating/${nodeId}`;
    this.#program = program;
  }

  addresses(): readonly HostAddress[] {
    try {
      this.#addresses = Object.entries(networkInterfaces()).flatMap(([label, entries = []]) =>
        entries.flatMap(({ family, address, cidr }) =>
          family === 'IPv4' && cidr !== null ? { label, address, cidr } : [],
        ),
      );
    } catch {
      // The process is short of file descriptors. The last list stands.
    }
    return this.#addresses;
  }

  lacks(isProvider: boolean): string {
    const has = (name: string): boolean =>
      this.#path.split(':').some((folder) => existsSync(`${folder}/${name}`));
    if (process.getuid?.() !== 0) return 'its daemon does not run as root';
    if (!has('keepalived')) return missingPackage.keepalived;
    if (isProvider) return this.#program ? '' : 'its daemon has no --address-program';
    return has('arping') ? '' : missingPackage.arping;
  }

  instance(address: string): VrrpInstance {
    return new Keepalived(`${this.#directory}/${address}`, this.#path);
  }

  instanceAddresses(): readonly string[] {
    return pathsIn(this.#directory).filter((name) => parseIpv4(name) !== undefined);
  }

  foreignRouterIds(): readonly number[] {
    const text = pathsIn(foreignConfig)
      .map((path) => readKernelFile(`${foreignConfig}/${path}`))
      .join('\n');
    return Array.from(text.matchAll(/virtual_router_id\s+(\d+)/g), ([, id]) => Number(id));
  }

  async accepts(host: string, port: number, signal: AbortSignal): Promise<boolean> {
    const socket = connect({ host, port, timeout: probeMs });
    socket.once('timeout', () => socket.destroy(new Error('no answer')));
    const [{ status }] = await Promise.allSettled([once(socket, 'connect', { signal })]);
    socket.destroy();
    return status === 'fulfilled';
  }

  runAddressProgram(address: string, signal: AbortSignal): Promise<string> {
    return runAddressProgram(this.#program, address, {
      limitMs: deadlines.addressProgramMs,
      signal,
    });
  }
}

function pathsIn(directory: string): readonly string[] {
  return unlessThrown(() => readdirSync(directory, { recursive: true, encoding: 'utf8' })) ?? [];
}

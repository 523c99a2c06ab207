import type { Clock } from '../../common/ports/clock.ts';
import type { Commands, Program } from '../../common/ports/commands.ts';
import type { Disk } from '../../common/ports/disk.ts';
import type { ReadDisk } from '../../common/ports/disk-room.ts';
import type { EngineApi, EngineInfo } from '../../common/ports/engine-api.ts';
import type { HostMemory } from '../../common/ports/host-memory.ts';
import type { ImageStore } from '../../common/ports/image-store.ts';
import type { Net } from '../../common/ports/net.ts';
import {
  routedBridgePrefix,
  tunnelDevice,
  wireGuardPrefix,
} from '../../common/pure/net/data-plane.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { readVersions, versionsScript } from '../../common/pure/host/host-programs.ts';
import { addressOfPlace } from '../../common/pure/net/node-address.ts';
import { isSnapEngine } from '../../common/pure/docker/snap-engine.ts';
import {
  newDialResult,
  newDiskFacts,
  newFirewallFacts,
  newHostFacts,
  type ConntrackFacts,
  type DataPlaneFacts,
  type DialResult,
  type DiskFacts,
  type FirewallFacts,
  type HostFacts,
  type InspectRequest,
} from '../../proto/gen/diagnosis.ts';
import { KernelTools } from '../../worker/network/kernel-tools.ts';
import { overlayObstacle } from '../../worker/network/probe.ts';
import { hasUserChain, jumpsToEngine } from '../../worker/dataplane/kernel/accept-rule.ts';
import { nftTable } from '../../worker/dataplane/kernel/nft-table.ts';
import { attempt } from './attempt.ts';
import type { Attempt } from './judge/observation.ts';
import { kernelWithoutDrbd } from './next-kernel.ts';
import type { UdpHost } from './port.ts';
import { forLastRelease } from '../../common/pure/cluster/last-release.ts';

/** How long each part of an inspection may take, milliseconds. The parts run concurrently. */
export const inspectionPartMs = 5000;
/** TCP connect timeout, long enough for one retransmitted SYN. */
const dialMs = 2500;

/** The least time that the engine's disks get after a slow engine has named them. */
const lateDiskMs = 500;

const optionalPrograms: readonly Program[] = ['conntrack', 'nsenter'];
/** On a slow host, starting each program must not take the time of the other parts. */
const idleVersionsScript = `renice 19 $$ >/dev/null\n${versionsScript}`;

export interface InspectorParts {
  readonly commands: Commands;
  readonly engine: Pick<EngineApi, 'info'> & { readonly imageStore: Pick<ImageStore, 'disk'> };
  readonly disk: Pick<Disk, 'freeBytes' | 'list'>;
  readonly readDisk?: ReadDisk;
  readonly net: Pick<Net, 'dial'>;
  readonly udp: UdpHost;
  readonly memory?: Pick<HostMemory, 'units'>;
  readonly clock: Clock;
  readonly dataRoot: string;
  /** Returns the node's in-memory status, which needs no query to the host. */
  readonly status: () => Pick<
    HostFacts,
    'certificate' | 'proxy' | 'roleError' | 'silentPeers' | 'locked'
  >;
  /**
   * Audits the kernel's data plane state. Resolves to undefined while the worker is not running.
   */
  readonly auditDataPlane: (signal: AbortSignal) => Promise<DataPlaneFacts | undefined>;
}

/**
 * Inspects this host for `shoal doctor`. It changes nothing, and a check that fails or hangs does
 * not affect the others.
 */
export class Inspector {
  readonly #parts: InspectorParts;
  readonly #tools: KernelTools;

  constructor(parts: InspectorParts) {
    this.#parts = parts;
    this.#tools = new KernelTools(parts.commands);
  }

  async inspect(request: InspectRequest, signal: AbortSignal): Promise<HostFacts> {
    const { clock, engine, status, auditDataPlane, dataRoot } = this.#parts;
    const receivedAtMs = clock.wallMs();
    const endsAtMs = clock.nowMs() + inspectionPartMs;
    const part = <Value>(work: (inner: AbortSignal) => Promise<Value>): Promise<Attempt<Value>> =>
      attempt({ clock, durationMs: inspectionPartMs, signal }, work);
    const asked = part((inner) => engine.info(inner));
    const [dials, kernel, info, ownDisk, storage, firewall, dataPlane, held, conntrack, versions] =
      await Promise.all([
        Promise.all(request.dial.map((address) => this.#dial(address, signal))),
        part((inner) => this.#kernel(inner)),
        asked,
        this.#disk(dataRoot, inspectionPartMs, signal),
        asked.then(({ value }) => this.#storage(value, endsAtMs, signal)),
        part((inner) => this.#firewall(inner)),
        part(auditDataPlane),
        part((inner) => this.#isHeld(request.vxlanPort, inner)),
        part((inner) => this.#conntrack(inner)),
        part((inner) => this.#tools.output('sh', ['-c', idleVersionsScript], inner)),
      ]);
    return newHostFacts({
      ...status(),
      ...kernel.value,
      kernelError: kernel.error ?? '',
      dials,
      engineVersion: info.value?.ServerVersion ?? '',
      engineError: info.error ?? '',
      engineFromSnap: isSnapEngine(
        info.value?.DockerRootDir ?? '',
        info.value?.OperatingSystem ?? '',
      ),
      disks: [{ ...ownDisk, dataRoot: true }, ...storage.disks],
      imageStore: storage.imageStore,
      firewall: firewall.error === undefined ? firewall.value : newFirewallFacts(firewall),
      dataPlane: dataPlane.value,
      dataPlaneError: dataPlane.error ?? '',
      vxlanPortHeld: held.value === true,
      ...forLastRelease.hostFacts,
      conntrack: conntrack.value,
      versions: readVersions(versions.value ?? ''),
      unitMemory: this.#parts.memory?.units() ?? [],
      receivedAtMs,
      answeredAtMs: clock.wallMs(),
    });
  }

  async #dial(address: string, signal: AbortSignal): Promise<DialResult> {
    const { clock, net } = this.#parts;
    const host = addressOfPlace(address);
    if (host === undefined) return newDialResult({ address, error: 'not an address of a node' });
    const port = Number(address.slice(address.lastIndexOf(':') + 1));
    let refused = false;
    const { error = '' } = await attempt({ clock, durationMs: dialMs, signal }, async (inner) => {
      const socket = await net.dial({ kind: 'tcp', host, port }, inner).catch((cause: unknown) => {
        refused = isShoalError(cause) && cause.fields['reason'] === 'ECONNREFUSED';
        throw cause;
      });
      socket.destroy();
    });
    return newDialResult({ address, error, refused });
  }

  async #kernel(signal: AbortSignal): Promise<Partial<HostFacts>> {
    const { commands } = this.#parts;
    const missingPrograms: string[] = [];
    for (const program of optionalPrograms) {
      await commands.run({ program, args: ['--version'] }, signal).catch((error: unknown) => {
        if (!isShoalError(error, 'notFound')) throw error;
        missingPrograms.push(program);
      });
    }
    const obstacle = await overlayObstacle(commands, signal);
    return {
      overlayError: obstacle?.message ?? '',
      overlayProgram: String(obstacle?.fields['program'] ?? ''),
      overlayModule: String(obstacle?.fields['module'] ?? ''),
      missingPrograms,
      kernelWithoutDrbd: await kernelWithoutDrbd(this.#parts, signal),
    };
  }

  async #conntrack(signal: AbortSignal): Promise<ConntrackFacts | undefined> {
    const names = ['count', 'max'].map((name) => `net.netfilter.nf_conntrack_${name}`);
    const settings = await this.#tools.sysctls(names, signal);
    const [entries = 0, entriesMax = 0] = names.map((name) => Number(settings.get(name) ?? 0));
    return entriesMax > 0 ? { entries, entriesMax } : undefined;
  }

  /** Only the containerd image store keeps images elsewhere than in the engine's root directory. */
  async #storage(
    info: EngineInfo | undefined,
    endsAtMs: number,
    signal: AbortSignal,
  ): Promise<Pick<HostFacts, 'disks' | 'imageStore'>> {
    const { clock, engine } = this.#parts;
    const root = info?.DockerRootDir ?? '';
    if (root === '') return { disks: [], imageStore: '' };
    const leftMs = (): number => Math.max(lateDiskMs, endsAtMs - clock.nowMs());
    const [ofRoot, { value, error }] = await Promise.all([
      this.#disk(root, leftMs(), signal),
      attempt({ clock, durationMs: leftMs(), signal }, (inner) => engine.imageStore.disk(inner)),
    ]);
    if (value === undefined) {
      const unread = newDiskFacts({
        error: `the directory of the engine's images: ${error ?? 'it is not visible'}`,
      });
      return { disks: ofRoot.error === '' ? [ofRoot, unread] : [ofRoot], imageStore: '' };
    }
    if (value.directory === root) return { disks: [ofRoot], imageStore: 'classic' };
    return {
      disks: [ofRoot, await this.#disk(value.directory, leftMs(), signal)],
      imageStore: 'containerd',
    };
  }

  async #disk(path: string, durationMs: number, signal: AbortSignal): Promise<DiskFacts> {
    const { clock, disk, readDisk } = this.#parts;
    const free = await attempt({ clock, durationMs, signal }, () =>
      Promise.all([disk.freeBytes(path), readDisk?.(path)]),
    );
    const error = free.error === undefined ? '' : `${path}: ${free.error}`;
    const [freeBytes = 0, read] = free.value ?? [];
    const lacksInodes = read !== undefined && read.free.inodes < read.size.inodes * 0.05;
    return newDiskFacts({ path, freeBytes, lacksInodes, error });
  }

  async #firewall(signal: AbortSignal): Promise<FirewallFacts> {
    const forwarding = 'net.ipv4.ip_forward';
    const [rules, tables, links, settings] = await Promise.all([
      this.#tools.iptables(['-S'], signal),
      this.#tools.output('nft', ['list', 'tables'], signal),
      this.#tools.links(signal),
      this.#tools.sysctls([forwarding], signal),
    ]);
    const devices = links.filter(({ name }) =>
      [tunnelDevice, wireGuardPrefix, routedBridgePrefix].some((prefix) => name.startsWith(prefix)),
    );
    const tableLines = tables.split('\n');
    return newFirewallFacts({
      hasUserChain: hasUserChain(rules),
      jumpsToUserChain: /^-A FORWARD .*-j DOCKER-USER$/m.test(rules),
      jumpsToEngine: jumpsToEngine(rules),
      hasEngineTable: tableLines.includes('table ip docker-bridges'),
      frontend: frontendOf(rules, tableLines),
      ipForward: settings.get(forwarding) !== '0',
      objects: [
        ...devices.map(({ name }) => `device ${name}`),
        ...tableLines.filter((line) => line === `table ${nftTable}`),
      ],
    });
  }

  /**
   * True if something other than a VXLAN device has bound the port; VXLAN devices share one kernel
   * socket. The links are read last, so that a device that is being created counts.
   */
  async #isHeld(port: number, signal: AbortSignal): Promise<boolean> {
    if (port === 0 || !(await this.#parts.udp.isBound(port))) return false;
    const links = await this.#tools.links(signal);
    const isOfDevice = links.some(({ vxlan, isUp }) => isUp && vxlan?.port === port);
    return !isOfDevice && (await this.#parts.udp.isBound(port));
  }
}

/** A disabled ufw leaves its chains, but empty. */
function frontendOf(iptablesRules: string, nftTables: readonly string[]): string {
  if (nftTables.includes('table inet firewalld')) return 'firewalld';
  return iptablesRules.includes('\n-A ufw-before-input ') ? 'ufw' : '';
}

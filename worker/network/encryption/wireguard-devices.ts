import type { Commands } from '../../../common/ports/commands.ts';
import { encryptedTunnelDevice, wireGuardPrefix } from '../../../common/pure/net/data-plane.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { unlessCode } from '../../../common/run/failures.ts';
import { readDeviceEntries, type Link } from '../../dataplane/kernel/ip-listing.ts';
import { standbyRouteLines } from '../../dataplane/kernel/standby-path.ts';
import {
  peerCalls,
  readWireGuard,
  type WireGuardListing,
} from '../../dataplane/kernel/wireguard-peers.ts';
import { wireGuardDevice, type WireGuardPlan } from '../../dataplane/kernel/wireguard-plan.ts';
import {
  encryptedPeerLines,
  encryptedTunnelLines,
  testRouteLines,
  wireGuardLinkLines,
} from '../../dataplane/kernel/wireguard-script.ts';
import { commandError, KernelTools } from '../kernel-tools.ts';
import type { WireGuardKey } from './key-file.ts';

const probeDevice = `${wireGuardPrefix}probe`;

/**
 * Creates, configures and removes the node's WireGuard device and the VXLAN device on top of it. Holds no state: a `wireguard-go` process
 * lives exactly as long as its device, so the next daemon adopts it by the device's name. Each call throws a `ShoalError` when a command fails.
 */
export class WireGuardDevices {
  readonly #commands: Commands;
  readonly #tools: KernelTools;
  readonly #device: string;

  constructor(commands: Commands, nodeId: string) {
    this.#commands = commands;
    this.#tools = new KernelTools(commands);
    this.#device = wireGuardDevice(nodeId);
  }

  /**
   * Checks that the host has `wg`, and WireGuard in the kernel or as `wireguard-go`.
   * @returns false when the node's device is, or would be, one of `wireguard-go`
   */
  async probe(signal: AbortSignal): Promise<boolean> {
    await this.#checkInstalled(
      'wg',
      'the wg command is not installed: install wireguard-tools',
      signal,
    );
    if (await this.#addToKernel(probeDevice, signal)) {
      await this.#delete(probeDevice, signal);
      const links = await this.#tools.links(signal);
      return !links.some(({ name, kind }) => name === this.#device && kind === 'tun');
    }
    const message = 'the kernel has no wireguard module and wireguard-go is not installed';
    await this.#checkInstalled('wireguard-go', message, signal);
    return false;
  }

  /** A cheap check that the device still exists and has its port. */
  async isListening(port: number, signal: AbortSignal): Promise<boolean> {
    return (await this.#show('listen-port', signal))?.trim() === String(port);
  }

  /**
   * Creates or reconfigures the WireGuard devices to match the plan. @returns true when a device
   * was created or changed
   */
  async converge(
    plan: WireGuardPlan,
    key: WireGuardKey,
    wallMs: number,
    signal: AbortSignal,
  ): Promise<boolean> {
    const tools = this.#tools;
    let links = await tools.links(signal);
    const exists = links.some(({ name }) => name === this.#device);
    let listing = exists ? await this.list(signal) : undefined;
    if (listing === undefined) {
      await this.#create(links, signal);
      links = [];
      // `wireguard-go` resets the MTU after it has daemonized, and answers only after that.
      listing = (await this.list(signal)) ?? readWireGuard('');
    }
    const wireGuardLines = wireGuardLinkLines(plan, links);
    await tools.script('ip', wireGuardLines, signal);
    if (listing.publicKey !== key.publicKey) await this.#setKey(key, signal);
    if (listing.port !== plan.port) await this.#listen(plan.port, signal);
    const tunnelLines = encryptedTunnelLines(plan, links);
    await tools.script('ip', tunnelLines, signal);
    await this.#setSysctls(signal);
    await this.#setTunnelPeers(plan, signal);
    for (const args of peerCalls(plan, { ...listing, publicKey: key.publicKey }, wallMs))
      await tools.output('wg', args, signal);
    await this.#setRoutes(plan, signal);
    return wireGuardLines.length + tunnelLines.length > 0;
  }

  /** Removes both devices, and with them a `wireguard-go` process and its socket. */
  async remove(signal: AbortSignal): Promise<void> {
    await this.#setRoutes(undefined, signal);
    const links = await this.#tools.links(signal);
    if (links.some(({ name }) => name === this.#device))
      return await this.#delete(this.#device, signal);
    // `wg` removes the socket that a killed `wireguard-go` has left.
    await unlessCode('notFound', this.#show('listen-port', signal));
  }

  /** Replaces a device that does not respond, or one of an earlier node on this host, which would hold the port. */
  async #create(links: readonly Link[], signal: AbortSignal): Promise<void> {
    const stale = links.filter(({ name }) => /^\w+$/.test(afterPrefix(name)));
    for (const { name } of stale) await this.#delete(name, signal);
    if (await this.#addToKernel(this.#device, signal)) return;
    // `wireguard-go` daemonizes once the device exists. `setsid` keeps the daemon's signals from
    // reaching it.
    const args = ['--wait', 'wireguard-go', this.#device];
    const { exitCode, stdout, stderr } = await this.#commands.run(
      { program: 'setsid', args },
      signal,
    );
    // `wireguard-go` prints errors to standard output and a banner to standard error.
    if (exitCode !== 0)
      throw commandError('wireguard-go', stdout || (stderr.trim().split('\n').at(-1) ?? ''));
  }

  /** @returns false when the kernel has no WireGuard */
  async #addToKernel(name: string, signal: AbortSignal): Promise<boolean> {
    const args = ['link', 'add', name, 'type', 'wireguard'];
    const { exitCode, stderr } = await this.#commands.run({ program: 'ip', args }, signal);
    if (exitCode === 0 || stderr.includes('File exists')) return true;
    if (/unknown device type|not supported/i.test(stderr)) return false;
    throw commandError('ip', stderr);
  }

  async #delete(name: string, signal: AbortSignal): Promise<void> {
    await this.#tools.output('ip', ['link', 'del', 'dev', name], signal);
  }

  /** Ubuntu's AppArmor profile lets `wg` open no file outside /etc/wireguard, but it allows a pipe. */
  async #setKey({ privateKey }: WireGuardKey, signal: AbortSignal): Promise<void> {
    const args = ['set', this.#device, 'private-key', '/dev/stdin'];
    const command = { program: 'wg', args, input: privateKey } as const;
    const { exitCode, stderr } = await this.#commands.run(command, signal);
    if (exitCode !== 0) throw commandError('wg', stderr);
  }

  async #listen(port: number, signal: AbortSignal): Promise<void> {
    const args = ['set', this.#device, 'listen-port', String(port)];
    const { exitCode, stderr } = await this.#commands.run({ program: 'wg', args }, signal);
    if (exitCode === 0) return;
    const message = `WireGuard cannot listen on port ${port}/udp: ${stderr.trim()}`;
    throw new ShoalError('unavailable', message);
  }

  /**
   * Sets loose reverse-path filtering on the WireGuard devices, because the route to a peer's
   * tunnel address goes through the unencrypted VXLAN device.
   */
  async #setSysctls(signal: AbortSignal): Promise<void> {
    const wanted = new Map([
      [`net.ipv4.conf.${this.#device}.rp_filter`, '2'],
      [`net.ipv4.conf.${encryptedTunnelDevice}.rp_filter`, '2'],
      // firewalld trusts the device, and Shoal's table filters only IPv4.
      [`net.ipv6.conf.${encryptedTunnelDevice}.disable_ipv6`, '1'],
    ]);
    const actual = await this.#tools.sysctls([...wanted.keys()], signal);
    // A kernel without IPv6 lacks its settings.
    const wrong = [...wanted]
      .filter(([name, value]) => (actual.get(name) ?? value) !== value)
      .map((setting) => setting.join('='));
    if (wrong.length > 0) await this.#tools.output('sysctl', ['-w', ...wrong], signal);
  }

  async #setRoutes(plan: WireGuardPlan | undefined, signal: AbortSignal): Promise<void> {
    const rules = await this.#tools.output('ip', ['-j', '-4', 'rule', 'show'], signal);
    const lines = [
      ...testRouteLines(plan?.isTested === true, rules),
      ...standbyRouteLines(this.#device, plan?.standbyPeers, rules),
    ];
    await this.#tools.script('ip', lines, signal);
  }

  async #setTunnelPeers(plan: WireGuardPlan, signal: AbortSignal): Promise<void> {
    const tools = this.#tools;
    const show = ['show', 'dev', encryptedTunnelDevice];
    const [neighbours, fdb] = await Promise.all([
      tools.output('ip', ['-j', '-4', 'neigh', ...show, 'nud', 'permanent'], signal),
      tools.output('bridge', ['-j', 'fdb', ...show], signal),
    ]);
    const actual = [
      ...readDeviceEntries('neighbour', neighbours),
      ...readDeviceEntries('fdb', fdb),
    ];
    const lines = encryptedPeerLines(plan, actual);
    await tools.script('bridge', lines.bridge, signal);
    await tools.script('ip', lines.ip, signal);
  }

  /** Returns undefined when the device does not exist. */
  async list(signal: AbortSignal): Promise<WireGuardListing | undefined> {
    const output = await this.#show('dump', signal);
    return output === undefined ? undefined : readWireGuard(output);
  }

  /** Returns the output of `wg show`, or undefined when the device does not exist. */
  async #show(what: string, signal: AbortSignal): Promise<string | undefined> {
    const args = ['show', this.#device, what];
    const { exitCode, stdout } = await this.#commands.run({ program: 'wg', args }, signal);
    return exitCode === 0 ? stdout : undefined;
  }

  async #checkInstalled(
    program: 'wg' | 'wireguard-go',
    message: string,
    signal: AbortSignal,
  ): Promise<void> {
    try {
      await this.#tools.output(program, ['--version'], signal);
    } catch (cause) {
      if (!isShoalError(cause, 'notFound')) throw cause;
      throw new ShoalError('failedPrecondition', message, { cause });
    }
  }
}

/** Returns the part of a device name after Shoal's WireGuard prefix; empty for any other device. */
function afterPrefix(name: string): string {
  return name.startsWith(wireGuardPrefix) ? name.slice(wireGuardPrefix.length) : '';
}

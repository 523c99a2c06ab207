import { spawn, type ChildProcess } from 'node:child_process';
import { appendFile, readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { outputOf, runCommand, type CommandResult } from '../../e2e/lib/clients.ts';
import { eventually } from '../../e2e/lib/shoal-node.ts';
import { endOf, hasEnded } from '../lib/processes.ts';
import { emulatorWorkaround } from './emulator.ts';
import { addressOf, outsideAddress, type Network } from './network.ts';

const bootLimitMs = 400_000;

interface MachinePlace {
  readonly number: number;
  readonly network: Network;
  readonly directory: string;
  /** The directory that machine-image.sh has filled. */
  readonly image: string;
  /** The laptop's `.ssh` directory. */
  readonly keys: string;
}

/** A server with an engine that imitates Ubuntu (see machine-image.sh), under software emulation. It is too slow for tests of speed. */
export class VirtualMachine {
  readonly name: string;
  readonly address: string;
  readonly destination: string;
  readonly #place: MachinePlace;
  #qemu: ChildProcess | undefined;

  constructor(place: MachinePlace) {
    this.#place = place;
    this.name = `vm${String(place.number)}`;
    this.address = addressOf(place.number);
    this.destination = `admin@${this.address}`;
  }

  /** Runs a shell script as root, over ssh. */
  async sh(script: string): Promise<CommandResult> {
    const { network, keys } = this.#place;
    const ssh = ['ssh', '-F', join(keys, 'config'), '-oBatchMode=yes', '-oConnectTimeout=20'];
    const command = [
      ...network.namespaces.inside,
      ...ssh,
      `root@${this.address}`,
      `set -e; ${script}`,
    ];
    return await runCommand(command, {}, bootLimitMs);
  }

  /** Like `sh`. @returns the script's output. @throws unless it exits with 0 */
  async must(script: string): Promise<string> {
    return outputOf(await this.sh(script));
  }

  async start(): Promise<void> {
    const { network, directory, image, keys } = this.#place;
    const hostKey = await readFile(join(image, 'ssh_host_ed25519_key.pub'), 'utf8');
    await appendFile(join(keys, 'known_hosts'), `${this.address} ${hostKey}`);
    const tap = 'ip tuntap add "$0" mode tap; ip link set "$0" master bridge up';
    await network.namespaces.exec('sh', ['-ec', tap, this.name]);
    const command = [
      ...network.namespaces.inside,
      'qemu-system-x86_64',
      ...(await this.#options()),
    ];
    const qemu = spawn('setpriv', ['--pdeathsig', 'KILL', ...command], {
      env: { PATH: process.env['PATH'], TMPDIR: directory },
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    this.#qemu = qemu;
    const hasBooted = async (): Promise<true | undefined> => {
      if (hasEnded(qemu)) throw new Error(`the emulator of ${this.name} has exited`);
      // Logins slow the boot down.
      const log = await readFile(join(directory, `${this.name}.log`), 'utf8').catch(() => '');
      if (!log.includes(' login:')) return undefined;
      const { stdout } = await this.sh('systemctl is-system-running --wait');
      return /^(?:running|degraded)$/.test(stdout) || undefined;
    };
    await eventually(`${this.name} has booted`, hasBooted, bootLimitMs);
  }

  /** Cuts the power, and discards the disk. */
  async close(): Promise<void> {
    if (this.#qemu?.kill('SIGKILL') === true) await endOf(this.#qemu, 10_000);
  }

  async #options(): Promise<string[]> {
    const { number, directory, image, keys } = this.#place;
    const [, key] = (await readFile(join(keys, 'id_ed25519.pub'), 'utf8')).split(' ');
    const parameters = [
      'root=/dev/vda rw console=ttyS0 net.ifnames=0 mitigations=off init=/usr/sbin/personalize',
      'quiet damon_stat.enabled=0 cryptomgr.notests systemd.condition_needs_update=0 systemd.mask=user@0.service',
      emulatorWorkaround,
      // On a busy host, systemd would give the console up after 90 s, and never show the login prompt.
      `systemd.default_device_timeout_sec=${String(bootLimitMs / 1000)}`,
      `machine_name=${this.name} machine_address=${this.address} machine_gateway=${outsideAddress} machine_key=${key}`,
    ];
    return [
      '-accel tcg -cpu Nehalem -m 1024 -nodefaults -display none -device virtio-rng-pci'.split(' '),
      ['-kernel', join(image, 'vmlinuz'), '-initrd', join(image, 'initrd.img')],
      ['-append', parameters.join(' ')],
      ['-drive', `file=${image}/disk.img,format=raw,if=virtio,snapshot=on`],
      ['-netdev', `tap,id=net,ifname=${this.name},script=no,downscript=no`],
      ['-device', `virtio-net-pci,netdev=net,mac=52:54:00:00:00:${number.toString(16)}`],
      ['-serial', `file:${directory}/${this.name}.log`],
    ].flat();
  }
}

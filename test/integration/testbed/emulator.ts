import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

import { eventually } from '../../e2e/lib/shoal-node.ts';
import { endOf, hasEnded } from '../lib/processes.ts';

const limitMs = 600_000;

const maskedUnits = `systemd-networkd.service systemd-networkd.socket systemd-networkd-wait-online.service systemd-resolved.service
  systemd-logind.service getty.target timers.target e2scrub_reap.service ufw.service keepalived.service`;

/** After `cmpxchg16b`, QEMU 7.2 can leave an earlier operand in the flags register. A busy kernel then dies of a double fault. */
export const emulatorWorkaround = 'clearcpuid=cx16';

const kernelParameters = [
  emulatorWorkaround,
  'root=/dev/vda rw console=hvc0 quiet net.ifnames=0 systemd.wants=await-orders.service systemd.show_status=0',
  // Each of these saves the emulator work. With fixed addresses, it translates a program only once.
  'mitigations=off apparmor=0 audit=0 norandmaps nokaslr init_on_alloc=0 tsc=reliable nowatchdog cryptomgr.notests',
  'no_timer_check systemd.condition_needs_update=0 systemd.getty_auto=0 systemd.ssh_auto=0',
  ...maskedUnits.split(/\s+/).map((unit) => `systemd.mask=${unit}`),
];

/** The options that a saved state depends on. */
export const hardware: readonly string[] = [
  ...`-accel tcg,tb-size=1024 -cpu Nehalem -m 1024 -nodefaults -display none -device virtio-rng-pci -device vmgenid
    -device virtio-net-pci,netdev=net -device virtio-serial-pci,max_ports=1 -device virtconsole,chardev=console`.split(
    /\s+/,
  ),
  '-append',
  kernelParameters.join(' '),
];

interface EmulatorOptions {
  /** The command prefix that enters the network namespace of `tap`. */
  readonly inside: readonly string[];
  readonly tap: string;
  /** The directory that machine-image.sh has filled. */
  readonly image: string;
  /** Holds `data.img`, the second disk, and receives `log`, the console's output. */
  readonly directory: string;
  /** QEMU's options for the first disk. */
  readonly rootDisk: string;
  /** A file written by `save`, from which the machine continues instead of booting. */
  readonly memory?: string | undefined;
}

/** One QEMU process. Its guest halts in mid-boot, and takes orders on its console (see machine-image.sh). */
export class Emulator {
  readonly #qemu: ChildProcessWithoutNullStreams;
  readonly #options: EmulatorOptions;
  #isAwaitingOrders = false;
  #orderStatus: string | undefined;

  constructor(options: EmulatorOptions) {
    const { inside, tap, image, directory, rootDisk, memory } = options;
    const command = [
      [...inside, 'qemu-system-x86_64', ...hardware],
      ['-kernel', join(image, 'vmlinuz'), '-initrd', join(image, 'initrd.img')],
      ['-drive', `if=virtio,format=qcow2,${rootDisk}`],
      ['-drive', `if=virtio,format=raw,file=${directory}/data.img`],
      ['-netdev', `tap,id=net,ifname=${tap},script=no,downscript=no`],
      ['-chardev', 'stdio,id=console,signal=off'],
      ['-monitor', `unix:${directory}/monitor,server=on,wait=off`],
      memory === undefined ? [] : ['-incoming', `exec:cat ${memory}`],
    ].flat();
    this.#options = options;
    this.#qemu = spawn('setpriv', ['--pdeathsig', 'KILL', ...command], {
      env: { PATH: process.env['PATH'], TMPDIR: directory },
    });
    // A write fails only if QEMU has exited, which `#until` reports.
    this.#qemu.stdin.on('error', () => undefined);
    for (const output of [this.#qemu.stdout, this.#qemu.stderr])
      createInterface(output).on('line', this.#read.bind(this));
  }

  async untilAwaitingOrders(): Promise<void> {
    await this.#until('the machine awaits orders', async () =>
      this.#options.memory === undefined
        ? this.#isAwaitingOrders
        : (await this.#monitor('info status')).includes('running'),
    );
  }

  /** Runs a shell script in the halted boot. @throws unless it exits with 0 */
  async order(script: string): Promise<void> {
    this.#orderStatus = undefined;
    this.#qemu.stdin.write(`(set -e\n${script}\n) </dev/null; echo "order ended with $?"\n`);
    await this.#until('the order ends', async () => this.#orderStatus !== undefined);
    if (this.#orderStatus !== '0')
      throw new Error(`an order failed; see ${this.#options.directory}/log`);
  }

  continueBoot(): void {
    this.#qemu.stdin.write('exit 0\n');
  }

  /** Writes the state of the memory and the devices to `file`, and stops the machine. */
  async save(file: string): Promise<void> {
    await this.#monitor(`migrate -d "exec:cat >${file}"`);
    await this.#until('the state is saved', async () =>
      (await this.#monitor('info migrate')).includes('status: completed'),
    );
  }

  signal(name: 'SIGSTOP' | 'SIGCONT'): void {
    this.#qemu.kill(name);
  }

  async kill(): Promise<void> {
    if (this.#qemu.kill('SIGKILL')) await endOf(this.#qemu, 30_000);
  }

  #read(line: string): void {
    if (line === '') return;
    appendFileSync(join(this.#options.directory, 'log'), `${new Date().toISOString()} ${line}\n`);
    this.#isAwaitingOrders ||= line.includes('awaiting orders');
    this.#orderStatus ??= /order ended with (\d+)/.exec(line)?.[1];
  }

  async #until(what: string, holds: () => Promise<boolean>): Promise<void> {
    const look = async (): Promise<true | undefined> => {
      if (hasEnded(this.#qemu))
        throw new Error(`the emulator has exited; see ${this.#options.directory}/log`);
      return (await holds()) || undefined;
    };
    await eventually(what, look, limitMs);
  }

  /** @returns the output of a command of QEMU's monitor, or nothing if that does not listen yet */
  async #monitor(command: string): Promise<string> {
    const socket = connect(join(this.#options.directory, 'monitor'));
    socket.write(`${command}\n`);
    let output = '';
    try {
      for await (const chunk of socket) {
        output += String(chunk);
        if (output.split('(qemu)').length > 2) break;
      }
    } catch {
      return '';
    }
    return output;
  }
}

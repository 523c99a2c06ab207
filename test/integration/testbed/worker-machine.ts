import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { appendFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { outputOf, runCommand, type CommandResult } from '../../e2e/lib/clients.ts';
import { Emulator } from './emulator.ts';
import { addressOf, outsideAddress, type Network } from './network.ts';
import { dataDiskSize, savedMachine } from './saved-machine.ts';

const run = promisify(execFile);
const commandLimitMs = 300_000;

/** These directories are kept below /data, the second disk. So are changes to /etc. */
const lasting = '/usr/lib/shoal /var/lib/shoal /var/lib/docker /var/lib/containerd /var/lib/drbd';

interface MachinePlace {
  readonly number: number;
  readonly name: string;
  readonly network: Network;
  /** The machine's own folder, which is created for it. */
  readonly directory: string;
}

/**
 * An emulated Debian 13 server that can lose power. It is powered on from a state saved in mid-boot, so its root file system forgets
 * all changes. /etc, /data, and the directories of Shoal, the engine and DRBD keep what had reached the disk.
 */
export class WorkerMachine {
  readonly number: number;
  readonly name: string;
  readonly address: string;
  /** A file with the journal and the kernel's messages of all boots. Each line begins with the time at which it arrived. */
  readonly logPath: string;
  /** The command prefix that runs a shell script as root. */
  readonly ssh: readonly string[];
  readonly #place: MachinePlace;
  #tap = '';
  #emulator: Emulator | undefined;

  constructor(place: MachinePlace) {
    const { number, name, network, directory } = place;
    this.#place = place;
    this.number = number;
    this.name = name;
    this.address = addressOf(number);
    this.logPath = join(directory, 'log');
    this.ssh = [...network.namespaces.inside, 'ssh', '-F', `${directory}/ssh`, this.address];
  }

  get isOn(): boolean {
    return this.#emulator !== undefined;
  }

  /** Makes the machine's cable, keys and disk. @param files the directory that is copied to /data */
  async create(files: string): Promise<void> {
    const { network, directory } = this.#place;
    const { image } = await savedMachine();
    await mkdir(directory);
    this.#tap = await network.addTap(this.number);
    await run('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(directory, 'key')]);
    const hostKey = await readFile(join(image, 'ssh_host_ed25519_key.pub'), 'utf8');
    await writeFile(join(directory, 'known_hosts'), `${this.address} ${hostKey}`);
    await writeFile(join(directory, 'ssh'), sshSettings(directory));
    const options = '-q -t ext4 -N 100000 -E assume_storage_prezeroed=1'.split(' ');
    await run('mke2fs', [...options, '-d', files, join(directory, 'data.img'), dataDiskSize]);
  }

  /** Resolves when ssh works. The engine and Shoal are still starting then. @param isCold boots the kernel instead of restoring it */
  async powerOn({ isCold = false } = {}): Promise<void> {
    const { network, directory } = this.#place;
    const { image, rootDisk, memory } = await savedMachine();
    if (this.isOn) return;
    const emulator = new Emulator({
      inside: network.namespaces.inside,
      tap: this.#tap,
      image,
      directory,
      rootDisk: `file=${rootDisk},snapshot=on`,
      memory: isCold ? undefined : memory,
    });
    this.#emulator = emulator;
    await this.#note('power on');
    await emulator.untilAwaitingOrders();
    await emulator.order(this.#identity(await readFile(join(directory, 'key.pub'), 'utf8')));
    await emulator.order(`date -s @${String(Date.now() / 1000)}
      [ ! -e /etc/systemd/system/shoal.service ] || systemctl start --no-block shoal`);
    emulator.continueBoot();
    await this.must('true');
  }

  /** Cuts the power. Writes that the disk has received survive, even without a flush. */
  async powerOff(): Promise<void> {
    await this.#emulator?.kill();
    this.#emulator = undefined;
    await this.#note('power off');
    await runCommand([...this.ssh, '-O', 'exit'], {});
    await rm(join(this.#place.directory, 'control'), { force: true });
  }

  /** Halts the whole machine until the result is disposed of. */
  freeze(): Disposable {
    this.#emulator?.signal('SIGSTOP');
    return { [Symbol.dispose]: () => this.#emulator?.signal('SIGCONT') };
  }

  /** Runs a shell script as root. */
  async sh(script: string, limitMs: number = commandLimitMs): Promise<CommandResult> {
    return await runCommand([...this.ssh, `set -e; ${script}`], {}, limitMs);
  }

  /** Like `sh`. @returns the script's output. @throws unless it exits with 0 */
  async must(script: string, limitMs?: number): Promise<string> {
    return outputOf(await this.sh(script, limitMs));
  }

  /** Copies the contents of a directory of this machine into the directory `target`. */
  async put(source: string, target: string): Promise<void> {
    const unpack = `mkdir -p ${target}; tar -xm --no-overwrite-dir -C ${target}`;
    await run('sh', ['-ec', 'tar -cC "$0" . | "$@"', source, ...this.ssh, unpack]);
  }

  #identity(key: string): string {
    return `
echo 7 >/proc/sys/kernel/printk
mount --make-private -o noatime /dev/vdb /data
mkdir -p /data/etc /data/work ${lasting.replaceAll(/(?<!\S)\//g, '/data/')}
echo '${key.trim()}' >/root/.ssh/authorized_keys
echo ${this.name} >/proc/sys/kernel/hostname
echo ${randomUUID()} >/run/boot_id
{
  for each in ${lasting}; do echo "/data$each $each none bind"; done
  echo '/run/boot_id /proc/sys/kernel/random/boot_id none bind'
  echo 'overlay /etc overlay lowerdir=/etc,upperdir=/data/etc,workdir=/data/work'
} >/run/fstab
mount --all --fstab /run/fstab
echo '127.0.0.1 localhost ${this.name}' >/etc/hosts
ip -batch - <<END
link set eth0 address 52:54:00:00:00:${this.number.toString(16)} up
address add ${this.address}/24 dev eth0
route add default via ${outsideAddress}
END`;
  }

  async #note(event: string): Promise<void> {
    await appendFile(this.logPath, `${new Date().toISOString()} --- ${event} ---\n`);
  }
}

/** All commands share one connection, with the algorithms that are cheapest to emulate. */
function sshSettings(directory: string): string {
  return `User root
BatchMode yes
IdentityFile ${directory}/key
IdentitiesOnly yes
UserKnownHostsFile ${directory}/known_hosts
UpdateHostKeys no
KexAlgorithms curve25519-sha256
ConnectTimeout 120
ControlMaster auto
ControlPath ${directory}/control
ControlPersist yes
`;
}

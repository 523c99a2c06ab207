import { spawn, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync, existsSync, openSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { outputOf, runCommand, type CommandResult } from '../../e2e/lib/clients.ts';
import { eventually } from '../../e2e/lib/shoal-node.ts';
import { Namespaces } from '../lib/namespaces.ts';
import { endOf } from '../lib/processes.ts';
import { addressOf, outsideAddress, type Nat, type Network } from './network.ts';

/** systemd-nspawn exits with this code when its machine asks to reboot. */
const rebootCode = 133;
const bootLimitMs = 180_000;
const cgroupRoot = existsSync('/sys/fs/cgroup/unified')
  ? '/sys/fs/cgroup/unified'
  : '/sys/fs/cgroup';

export interface ServerKind {
  /** An active firewall, which admits ssh and nothing else. */
  readonly firewall?: 'ufw' | 'firewalld';
  /** Whether Debian's engine and Shoal's other dependencies are installed already. */
  readonly hasEngine?: boolean;
  /** Puts the server behind NAT, at 192.168.77.NUMBER. Its `address` is then the public one. */
  readonly nat?: Nat;
}

interface ServerPlace extends ServerKind {
  readonly number: number;
  readonly network: Network;
  readonly directory: string;
  readonly cgroup: string;
  /** The directory that server-tree.sh has filled. */
  readonly tree: string;
  /** The directory that every server sees as /mnt/share. */
  readonly share: string;
  /** The directory with the users' key `id_ed25519`, and `known_hosts`. */
  readonly keys: string;
}

/** Writes what distinguishes one server from another into its root `$1`. */
const personalize = `
  root=$1 name=$2 address=$3 gateway=$4 keys=$5 firewall=$6 own=$7
  echo "$name" >"$root/etc/hostname"
  printf '127.0.0.1 localhost\\n127.0.1.1 %s\\n' "$name" >"$root/etc/hosts"
  printf '[Match]\\nName=eth0\\n[Network]\\nAddress=%s/24\\nGateway=%s\\n' "$own" "$gateway" >"$root/etc/systemd/network/10-eth0.network"
  ssh-keygen -q -t ed25519 -N '' -f "$root/etc/ssh/ssh_host_ed25519_key"
  echo "$address $(cat "$root/etc/ssh/ssh_host_ed25519_key.pub")" >>"$keys/known_hosts"
  ln -s /mnt/keys/known_hosts "$root/etc/ssh/ssh_known_hosts"
  for home in root home/admin home/guest; do
    install -D -m 600 "$keys/id_ed25519.pub" "$root/$home/.ssh/authorized_keys"
    install -m 600 "$keys/id_ed25519" "$root/$home/.ssh/"
    chown -R --reference "$root/$home" "$root/$home/.ssh"
  done
  [ "$firewall" != firewalld ] || systemctl -q --root "$root" enable firewalld`;

/** Ends the processes of the control group `$2`, and removes it. */
const removeGroup = `
  echo 1 >"$2/cgroup.kill"
  for try in $(seq 100); do find "$2" -depth -type d -exec rmdir {} + 2>/dev/null && break; sleep 0.1; done`;

/** Drops every IP packet. ARP still works, so a peer gets no error and has to time out. */
const dropAll = `table inet off {
  chain arriving { type filter hook prerouting priority -500; policy drop; }
  chain leaving { type filter hook postrouting priority 500; policy drop; }
}`;

/** A Debian 13 machine with systemd and sshd, under systemd-nspawn. Each boot gets a new network namespace, so a reboot loses all kernel state. */
export class Server {
  readonly name: string;
  readonly address: string;
  /** The ssh destination of a user with sudo. The same key admits `root`, and `guest`, who has no sudo. */
  readonly destination: string;
  readonly #place: ServerPlace;
  #namespaces: Namespaces | undefined;
  #nspawn: ChildProcess | undefined;
  readonly #machineId = randomUUID();
  #initPid = 0;
  #booting: Promise<void> = Promise.resolve();

  constructor(place: ServerPlace) {
    this.#place = place;
    this.name = `s${String(place.number)}`;
    this.address = addressOf(place.number);
    this.destination = `admin@${this.address}`;
  }

  /** The command prefix that runs a command on the server as root, until its next reboot. */
  get inside(): readonly string[] {
    const path = 'PATH=/usr/local/bin:/usr/sbin:/usr/bin';
    return ['nsenter', '-a', '-t', String(this.#initPid), '--', 'env', '-i', path, 'HOME=/root'];
  }

  /** The engine's socket, as a path of this machine. */
  get engineSocket(): string {
    return `/proc/${String(this.#initPid)}/root/run/docker.sock`;
  }

  /** Runs a shell script as root. `args` become `$1` and so on. */
  async sh(script: string, ...args: readonly string[]): Promise<CommandResult> {
    await this.#booting;
    return await runCommand([...this.inside, 'sh', '-ec', script, this.name, ...args], {});
  }

  /** Like `sh`. @returns the script's output. @throws unless it exits with 0 */
  async must(script: string, ...args: readonly string[]): Promise<string> {
    return outputOf(await this.sh(script, ...args));
  }

  async shoal(...args: readonly string[]): Promise<CommandResult> {
    return await this.sh('exec shoal "$@"', ...args);
  }

  /** Boots for the first time. */
  async start(): Promise<void> {
    for (const name of ['upper', 'scratch', 'root', 'docker', 'containerd'])
      await mkdir(join(this.#place.directory, name), { recursive: true });
    await (this.#booting = this.#boot(true));
    if (this.#place.firewall === 'ufw') await this.must('ufw allow ssh; ufw --force enable');
  }

  /** Reboots, and waits for the end of the boot. A reboot that the server starts itself works too. */
  async reboot(): Promise<void> {
    const before = this.#booting;
    await this.sh('systemctl reboot');
    await eventually(
      `${this.name} is down`,
      async () => this.#booting !== before || undefined,
      bootLimitMs,
    );
    await this.#booting;
  }

  /** Cuts the power: no connection is closed, and packets to the server are dropped. */
  async powerOff(): Promise<void> {
    await this.#booting;
    // This machine's nft may crash beside the rules that the server's newer one has written.
    await this.must('nft "$1"', dropAll);
    await writeFile(join(cgroupRoot, this.#place.cgroup, 'cgroup.kill'), '1');
    if (this.#nspawn !== undefined) await endOf(this.#nspawn, 10_000);
  }

  /** Boots after `powerOff`. */
  async powerOn(): Promise<void> {
    await (this.#booting = this.#boot(false));
  }

  /** After `powerOff`, boots a fresh machine with the same name and address. The laptop knows its new host key. */
  async reinstall(): Promise<void> {
    await this.#unplug();
    await rm(this.#place.directory, { recursive: true });
    await this.start();
  }

  /** Removes the server. */
  async close(): Promise<void> {
    await this.#booting.catch(() => undefined);
    this.#nspawn?.removeAllListeners('exit');
    await this.#namespaces?.end();
    if (this.#nspawn !== undefined) await endOf(this.#nspawn, 10_000);
  }

  async #unplug(): Promise<void> {
    if (this.#namespaces === undefined) return;
    await this.#place.network.unplug(this.#place.number);
    await this.#namespaces.end();
    this.#namespaces = undefined;
  }

  async #boot(isFirst: boolean): Promise<void> {
    const { number, network, directory, tree, keys, hasEngine, nat, firewall = '' } = this.#place;
    const root = join(directory, 'root');
    const group = join(cgroupRoot, this.#place.cgroup);
    await this.#unplug();
    const lower = (hasEngine ? ['engine', 'base'] : ['base']).map((name) => join(tree, name));
    const layers = `lowerdir=${lower.join(':')},upperdir=${directory}/upper,workdir=${directory}/scratch`;
    const namespaces = await Namespaces.hold(this.name, {
      // systemd-nspawn keeps its locks in /run, where those of different testbeds must not meet.
      setUp: `mkdir "$2"; mount -t tmpfs tmpfs /run; mount -t overlay -o '${layers}' overlay '${root}'`,
      atEnd: removeGroup,
      atEndArgument: group,
    });
    this.#namespaces = namespaces;
    const [own, gateway] =
      nat === undefined
        ? [this.address, outsideAddress]
        : [`192.168.77.${String(number)}`, '192.168.77.254'];
    const facts = [root, this.name, this.address, gateway, keys, firewall, own];
    if (isFirst) await namespaces.exec('sh', ['-ec', personalize, 'personalize', ...facts]);
    await network.plug(number, namespaces);
    if (nat !== undefined) await network.putBehindNat(number, nat, own);
    await this.#startSystemd(namespaces, root, group);
  }

  async #startSystemd(namespaces: Namespaces, root: string, group: string): Promise<void> {
    const { directory, share, keys } = this.#place;
    const nspawn = [
      'systemd-nspawn',
      '-b',
      '-D',
      root,
      '-M',
      this.name,
      '--register=no',
      '--keep-unit',
      '--link-journal=no',
      '--resolv-conf=off',
      '--timezone=off',
      '--console=passive',
      `--uuid=${this.#machineId}`,
      `--network-namespace-path=/proc/${String(namespaces.pid)}/ns/net`,
      '--capability=CAP_NET_ADMIN,CAP_SYS_ADMIN,CAP_BPF,CAP_PERFMON,CAP_IPC_LOCK',
      '--system-call-filter=add_key keyctl bpf',
      // The engine's overlayfs cannot lie on another one.
      ...['docker', 'containerd'].map((name) => `--bind=${directory}/${name}:/var/lib/${name}`),
      `--bind=${share}:/mnt/share`,
      `--bind-ro=${keys}:/mnt/keys`,
    ];
    const logPath = join(directory, 'log');
    const log = openSync(logPath, 'a');
    const enterGroup = 'echo $$ >"$0/cgroup.procs"; exec "$@"';
    const child = spawn('sh', ['-ec', enterGroup, group, ...namespaces.inside, ...nspawn], {
      env: {
        PATH: process.env['PATH'],
        SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: '1',
        SYSTEMD_NSPAWN_API_VFS_WRITABLE: 'network',
      },
      stdio: ['ignore', log, log],
      detached: true,
    });
    closeSync(log);
    this.#nspawn = child;
    child.once('exit', (code) => {
      if (code === rebootCode) this.#booting = this.#boot(false);
    });
    const hasBooted = async (): Promise<true | undefined> => {
      if (child.exitCode !== null)
        throw new Error(`${this.name} does not boot: ${await readFile(logPath, 'utf8')}`);
      const pid = String(child.pid);
      this.#initPid = Number(await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8'));
      // Until it runs systemd, the process may still see this machine's files.
      const name = await readFile(`/proc/${String(this.#initPid)}/comm`, 'utf8').catch(() => '');
      if (name !== 'systemd\n') return undefined;
      const state = await runCommand(
        [...this.inside, 'systemctl', 'is-system-running', '--wait'],
        {},
      );
      return /^(?:running|degraded)$/.test(state.stdout) || undefined;
    };
    await eventually(`${this.name} has booted`, hasBooted, bootLimitMs);
  }
}

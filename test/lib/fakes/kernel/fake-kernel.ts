import type {
  Command,
  CommandResult,
  Commands,
  Program,
} from '../../../../common/ports/commands.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import type { FakeNetwork } from '../engine/networks.ts';
import { FakeDevices, newLink } from './devices.ts';
import { editEngineTable } from './engine-table.ts';
import { FakeNftables, Refusal } from './nftables.ts';
import { FakeWireGuard } from './wireguard.ts';

interface FakeKernelOptions {
  /** The engine whose bridges are in this kernel. */
  readonly engine?: { networks(): readonly FakeNetwork[] };
  /** The IP address of the fake host's `eth0` interface. */
  readonly address?: string;
  readonly mtu?: number;
}

/** A model of `ip`, `bridge`, `nft`, `iptables` and `sysctl` on one host. It parses what the product runs; an unknown command is a bug. */
export class FakeKernel implements Commands {
  readonly devices: FakeDevices;
  readonly nftables: FakeNftables = new FakeNftables();
  /** The rules in the iptables chain DOCKER-USER. */
  readonly userRules: string[] = ['-j RETURN'];
  /** The rules in PREROUTING of the iptables table `raw`. */
  readonly rawRules: string[] = [];
  /** The listing of the engine's own nftables table; undefined with its iptables backend. */
  engineTable: string | undefined;
  isForwarding = true;
  /** The programs that are not installed on the fake host. */
  readonly missing: Set<Program> = new Set(['wg', 'wireguard-go']);
  readonly wireGuard: FakeWireGuard;
  /**
   * A hook that sees every command and may return its output. It is the only source of `conntrack`
   * output.
   */
  intercept: (command: Command) => string | undefined = () => undefined;

  constructor({ engine, address, mtu = 1500 }: FakeKernelOptions = {}) {
    this.devices = new FakeDevices(() => engine?.networks() ?? []);
    this.wireGuard = new FakeWireGuard(this.devices);
    this.devices.own.set('eth0', newLink('eth0', { addresses: address ? [address] : [], mtu }));
  }

  /** The backend addresses that nftables load-balances a service's virtual IP to. */
  backends(vip: string): string[] {
    const elements = [...this.nftables.elements('backends')];
    return elements.filter(([key]) => key.startsWith(`${vip} `)).map(([, address]) => address);
  }

  /** The backends of a published port, such as `10.49.0.11 . 80`; undefined when the kernel leaves the port alone. */
  portBackends(protocol: 'tcp' | 'udp', port: number): string[] | undefined {
    const key = `${protocol === 'tcp' ? 6 : 17} . ${port}`;
    if (this.nftables.elements('closed_ports').has(key)) return [];
    if (!this.nftables.elements('ports').has(key)) return undefined;
    const elements = [...this.nftables.elements('port_backends')];
    return elements.filter(([one]) => one.startsWith(`${key} `)).map(([, target]) => target);
  }

  /**
   * Lists the devices, tables and rules that Shoal has left in this kernel, apart from the engine's
   * bridges.
   */
  traces(): string[] {
    return [
      ...[...this.devices.own.keys()].filter((name) => name !== 'lo' && name !== 'eth0'),
      ...(this.nftables.table === undefined ? [] : ['table ip shoal']),
      ...[...this.devices.rules.keys()].map((table) => `rule to table ${table}`),
      ...this.userRules.filter((rule) => rule.includes('--mark')),
      ...this.rawRules.filter((rule) => rule.includes('shvx')),
      ...(this.engineTable?.match(/.*"shoal".*/g) ?? []),
    ];
  }

  /** Simulates a host reboot by deleting the VXLAN device and all routing and firewall rules. */
  reboot(): void {
    if (this.devices.own.has('shvx')) this.devices.run('link del dev shvx');
    this.devices.rules.clear();
    this.nftables.table = undefined;
    this.userRules.splice(0, Infinity, '-j RETURN');
    this.rawRules.length = 0;
  }

  async run(command: Command, signal: AbortSignal): Promise<CommandResult> {
    await Promise.resolve();
    signal.throwIfAborted();
    if (this.missing.has(command.program))
      throw new ShoalError('notFound', `the ${command.program} command is not installed`, {
        fields: { program: command.program },
      });
    try {
      return { exitCode: 0, stdout: this.intercept(command) ?? this.#run(command), stderr: '' };
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      return { exitCode: 1, stdout: '', stderr: error.message };
    }
  }

  #run({ program, args, input = '' }: Command): string {
    if (program === 'ip' || program === 'bridge') return this.#iproute(args, input);
    if (program === 'iptables') return this.#iptables(args.slice(2));
    if (program === 'sysctl') return this.#sysctl(args);
    if (program === 'wg') return this.wireGuard.run(args, input);
    if (program === 'setsid') return this.wireGuard.start(args.at(-1) ?? '');
    if (program !== 'nft' || args.includes('chains')) return '';
    if (args.includes('docker-bridges')) {
      if (this.engineTable === undefined) throw new Refusal('No such file or directory');
      return this.engineTable;
    }
    if (input.includes('docker-bridges')) {
      this.engineTable = editEngineTable(this.engineTable ?? '', input);
      return '';
    }
    if (args.includes('set')) return this.nftables.listSet(args.at(-1) ?? '');
    if (args.includes('list')) return this.nftables.list();
    this.nftables.transact(input, args.includes('-c'));
    return '';
  }

  #iproute(args: readonly string[], input: string): string {
    const { devices } = this;
    if (args.includes('-V')) return '';
    if (!args.includes('show')) {
      const lines = args.includes('-batch') ? input.trim().split('\n') : [args.join(' ')];
      for (const line of lines) devices.run(line);
      return '';
    }
    if (args.includes('address'))
      return devices.list(args.includes('master') ? args.at(-1) : undefined);
    if (args.includes('rule')) return JSON.stringify([...devices.rules].flatMap(ruleJson));
    const tables = devices.tablesOf(devices.find(args.includes('shvxe') ? 'shvxe' : 'shvx'));
    if (args.includes('route'))
      return JSON.stringify([
        ...rows(tables.routes, 'dst', 'gateway'),
        ...(args.includes('all') ? rows(tables.replyRoutes, 'table', 'gateway') : []),
      ]);
    if (args.includes('neigh')) return JSON.stringify(rows(tables.neighbours, 'dst', 'lladdr'));
    return JSON.stringify([...tables.fdb].map(fdbJson));
  }

  #iptables(args: readonly string[]): string {
    const isRaw = args[0] === '-t';
    const [verb, , ...rest] = args.slice(isRaw ? 2 : 0);
    const rules = isRaw ? this.rawRules : this.userRules;
    if (verb === '-I') rules.splice(Number(rest[0]) - 1, 0, rest.slice(1).join(' '));
    if (verb === '-D') {
      if (!rules.includes(rest.join(' '))) throw new Refusal('Bad rule');
      rules.splice(rules.indexOf(rest.join(' ')), 1);
    }
    if (isRaw) return rules.map((rule) => `-A PREROUTING ${rule}`).join('\n');
    if (this.engineTable !== undefined) return '-P FORWARD ACCEPT';
    const listed = rules.map((rule) => `-A DOCKER-USER ${rule}`);
    const jumps = ['-A FORWARD -j DOCKER-USER', '-A FORWARD -j DOCKER-FORWARD'];
    return ['-N DOCKER-USER', ...jumps, ...listed].join('\n');
  }

  #sysctl(args: readonly string[]): string {
    const links = this.devices.all();
    const lines = args.flatMap((arg) => {
      const [name = '', value] = arg.split('=');
      if (arg === 'net.ipv4.ip_forward') return [`${name} = ${Number(this.isForwarding)}`];
      if (name.startsWith('net.bridge.')) return [`${name} = 1`];
      const link = links.find((one) => one.name === name.split('.')[3]);
      if (value !== undefined) link?.sysctls.set(name, value);
      return link === undefined ? [] : [`${name} = ${link.sysctls.get(name) ?? 'default'}`];
    });
    return lines.join('\n');
  }
}

function rows(table: ReadonlyMap<string, string>, key: string, value: string): object[] {
  return [...table].map((row) => ({ [key]: row[0], [value]: row[1] || undefined }));
}

function fdbJson([mac, target]: readonly [string, string]): object {
  const [dst, viaIf] = target.split(' via ');
  return { mac, dst, viaIf };
}

function ruleJson([table, rules]: readonly [string, readonly string[]]): object[] {
  return rules.map((rule) => {
    const [fwmark, fwmask, protocol] = rule.split(/[/ ]/);
    return { table, fwmark, fwmask, protocol };
  });
}

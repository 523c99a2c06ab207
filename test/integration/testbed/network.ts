import { Namespaces } from '../lib/namespaces.ts';

/** The address of the registry and of outside clients on the hosts' network. */
export const outsideAddress = '10.99.0.254';

/** The address of host `number`, which counts from 1. */
export function addressOf(number: number): string {
  return `10.99.0.${String(number)}`;
}

/**
 * A packet loss rule, by sending and receiving host number. An omitted side matches all hosts and
 * the outside.
 */
export interface Loss {
  readonly from?: number;
  readonly to?: number;
  /** Drops only UDP. */
  readonly only?: 'udp';
  /** Drops only IP packets of more than this many bytes, and sends no ICMP error. */
  readonly largerThan?: number;
}

/**
 * A router between a host and the network, which takes over the host's address. `masquerade` lets
 * in only replies and ssh, and picks random source ports. `one-to-one` forwards everything, as in a cloud.
 */
export type Nat = 'masquerade' | 'one-to-one';

const table = 'testbed';

/**
 * The network that connects a testbed's hosts: a bridge in its own namespaces, so that several
 * testbeds may use the same addresses and nothing is left behind.
 */
export class Network {
  readonly namespaces: Namespaces;
  readonly #hosts = new Map<number, Namespaces>();
  readonly #routers = new Map<number, Namespaces>();

  private constructor(namespaces: Namespaces) {
    this.namespaces = namespaces;
  }

  static async open(): Promise<Network> {
    const setUp = `
ip link add bridge type bridge
ip addr add ${outsideAddress}/24 dev bridge
ip link set bridge up
nft add table bridge ${table}
nft 'add chain bridge ${table} loss { type filter hook forward priority 0; }'
nft 'add chain bridge ${table} lossIn { type filter hook input priority 0; }'
nft 'add chain bridge ${table} lossOut { type filter hook output priority 0; }'`;
    return new Network(await Namespaces.hold('outside', { setUp }));
  }

  /** Gives the namespaces of host `number` an `eth0` on this network. */
  async plug(number: number, host: Namespaces): Promise<void> {
    await this.#connect(number, host);
    this.#hosts.set(number, host);
  }

  /** Makes the tap device of virtual machine `number`. @returns its name */
  async addTap(number: number): Promise<string> {
    const port = portOf(number);
    await this.#do(`ip tuntap add ${port} mode tap; ip link set ${port} master bridge up`);
    return port;
  }

  /** Puts host `number` behind a router of its own, with `privateAddress` in a /24. Neither kind of NAT hairpins. */
  async putBehindNat(number: number, nat: Nat, privateAddress: string): Promise<void> {
    const host = this.#hosts.get(number);
    if (host === undefined) throw new Error(`there is no host ${String(number)}`);
    const router = await Namespaces.hold('router', { setUp: routerScript(nat, privateAddress) });
    this.#routers.set(number, router);
    const port = portOf(number);
    const gateway = privateAddress.replace(/\d+$/, '254');
    await this.#do(`ip link set ${port} netns ${String(router.pid)}`);
    await this.#connect(number, router);
    // The neighbours have cached the host's MAC address for the public address.
    const { stdout } = await host.exec('ip', ['-br', 'link', 'show', 'eth0']);
    const lan = `ip link set eth0 address ${stdout.split(/\s+/)[2] ?? ''}
      ip addr add ${gateway}/24 dev ${port}; ip link set ${port} up`;
    await router.exec('sh', ['-ec', lan]);
    const readdress = `ip addr flush dev eth0 scope global; ip addr add ${privateAddress}/24 dev eth0
      ip route replace default via ${gateway}`;
    await host.exec('sh', ['-ec', readdress]);
  }

  async #connect(number: number, host: Namespaces): Promise<void> {
    const port = portOf(number);
    await this.#do(
      `ip link add ${port} type veth peer name eth0 netns ${String(host.pid)}; ip link set ${port} master bridge up`,
    );
    const address = `ip addr add ${addressOf(number)}/24 dev eth0; ip link set eth0 up`;
    const script = `${address}; ip route add default via ${outsideAddress}`;
    await host.exec('sh', ['-ec', script]);
  }

  /** Removes the `eth0` of host `number`. */
  async unplug(number: number): Promise<void> {
    await this.#do(`ip link delete ${portOf(number)}`);
    await this.#routers.get(number)?.end();
    this.#routers.delete(number);
    this.#hosts.delete(number);
  }

  /** Pulls the cable of host `number`, or plugs it in again. */
  async setPlugged(number: number, isPlugged: boolean): Promise<void> {
    await this.#do(`ip link set ${portOf(number)} ${isPlugged ? 'up' : 'down'}`);
  }

  /**
   * Replaces the packet loss rules; an empty list heals the network. Only IP is dropped, so that
   * ARP keeps working and a one-way loss stays one-way.
   */
  async lose(losses: readonly Loss[]): Promise<void> {
    if (losses.some(({ largerThan }) => largerThan !== undefined)) await this.#stopOffloading();
    const flush = ['loss', 'lossIn', 'lossOut'].map(
      (chain) => `flush chain bridge ${table} ${chain}`,
    );
    const commands = [...flush, ...losses.flatMap(rulesFor)];
    await this.#do(`nft '${commands.join('; ')}'`);
  }

  async end(): Promise<void> {
    for (const router of this.#routers.values()) await router.end();
    await this.namespaces.end();
  }

  /** With segmentation offload, many small segments cross a veth as one large packet. */
  async #stopOffloading(): Promise<void> {
    await this.#do('ip link set bridge gso_max_segs 1');
    for (const host of this.#hosts.values())
      await host.exec('ip', ['link', 'set', 'eth0', 'gso_max_segs', '1']);
  }

  async #do(script: string): Promise<void> {
    await this.namespaces.exec('sh', ['-ec', script]);
  }
}

/**
 * Builds the firewall rules for one packet loss. The bridge itself is the outside, so its packets
 * use the input and output chains; all others are forwarded.
 */
function rulesFor({ from, to, only, largerThan }: Loss): string[] {
  const sender = from === undefined ? '' : `iifname "${portOf(from)}" `;
  const receiver = to === undefined ? '' : `oifname "${portOf(to)}" `;
  const chains = [
    `loss ${sender}${receiver}`,
    ...(to === undefined ? [`lossIn ${sender}`] : []),
    ...(from === undefined ? [`lossOut ${receiver}`] : []),
  ];
  const protocol = only === undefined ? '' : `ip protocol ${only} `;
  const size = largerThan === undefined ? '' : `ip length > ${String(largerThan)} `;
  return chains.map(
    (chain) => `add rule bridge ${table} ${chain}ether type ip ${protocol}${size}drop`,
  );
}

function routerScript(nat: Nat, privateAddress: string): string {
  const inbound = `iifname "eth0" ${nat === 'one-to-one' ? '' : 'tcp dport 22'} dnat to ${privateAddress};`;
  return `
echo 1 >/proc/sys/net/ipv4/ip_forward
nft 'table ip router {
  chain inbound { type nat hook prerouting priority -100; ${inbound} }
  chain outbound { type nat hook postrouting priority 100; oifname "eth0" masquerade ${nat === 'masquerade' ? 'random' : ''}; }
  chain own { type filter hook input priority 0; policy drop; }
}'`;
}

/** The name of the bridge port to which host `number` is connected. */
function portOf(number: number): string {
  return `host${String(number)}`;
}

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
}

const table = 'testbed';

/**
 * The network that connects a testbed's hosts: a bridge in its own namespaces, so that several
 * testbeds may use the same addresses and nothing is left behind.
 */
export class Network {
  readonly namespaces: Namespaces;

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
    const flush = ['loss', 'lossIn', 'lossOut'].map(
      (chain) => `flush chain bridge ${table} ${chain}`,
    );
    const commands = [...flush, ...losses.flatMap(rulesFor)];
    await this.#do(`nft '${commands.join('; ')}'`);
  }

  async end(): Promise<void> {
    await this.namespaces.end();
  }

  async #do(script: string): Promise<void> {
    await this.namespaces.exec('sh', ['-ec', script]);
  }
}

/**
 * Builds the firewall rules for one packet loss. The bridge itself is the outside, so its packets
 * use the input and output chains; all others are forwarded.
 */
function rulesFor({ from, to }: Loss): string[] {
  const sender = from === undefined ? '' : `iifname "${portOf(from)}" `;
  const receiver = to === undefined ? '' : `oifname "${portOf(to)}" `;
  const chains = [
    `loss ${sender}${receiver}`,
    ...(to === undefined ? [`lossIn ${sender}`] : []),
    ...(from === undefined ? [`lossOut ${receiver}`] : []),
  ];
  return chains.map((chain) => `add rule bridge ${table} ${chain}ether type ip drop`);
}

/** The name of the bridge port to which host `number` is connected. */
function portOf(number: number): string {
  return `host${String(number)}`;
}

import { setImmediate as nextTurn } from 'node:timers/promises';

/** The network between `FakeMachines`, as the address test of `cluster up` sees it. Host `hN` has the address 10.0.0.N. */
export class FakeInternet {
  /** How long after the others a host starts its probe. */
  readonly lateSeconds: Record<string, number> = {};
  /** The time that late probes have taken. */
  spentMs = 0;
  /** The router of each host. Hosts with an equal `lan`, or without routers, reach each other directly. */
  readonly nats: Record<string, { kind: string; address: string; lan: number }> = {};
  /** The ports that a provider's firewall closes, as `HOST PORT/PROTOCOL`. */
  readonly closed = new Set<string>();
  readonly #sent = new Map<string, string[]>();

  /** The output of the probe script, which all hosts start in one turn of the event loop. */
  async probe(host: string, input: string): Promise<string> {
    this.#sent.set(host, input.split(' '));
    await nextTurn();
    const late = (name: string): number => this.lateSeconds[name] ?? 0;
    if (late(host) > 0) this.spentMs += 1000 * (late(host) + Number(input.split(' ')[2]));
    const round = [...this.#sent].filter(
      ([sender, [token, , seconds]]) =>
        input.startsWith(token) && Math.abs(late(sender) - late(host)) < Number(seconds),
    );
    const lines = round.flatMap(([sender, [, number, , targets, udp, tcp]]) =>
      targets.split(',').flatMap((target) => {
        const source = this.#source(sender, host, target);
        const open = (ports: string, protocol: string): string[] =>
          ports
            .split(',')
            .filter((port) => source && !this.closed.has(`${host} ${port}/${protocol}`))
            .map((port) => `${protocol} ${port} ${source} ${privateAddress(host)}`);
        return [
          ...open(tcp, 'tcp'),
          ...open(udp, 'udp').map((line) => `${line} ${number} ${target}`),
        ];
      }),
    );
    return [...lines, 'probed'].join('\n');
  }

  #source(sender: string, receiver: string, target: string): string | undefined {
    const from = this.nats[sender];
    const to = this.nats[receiver];
    if (from?.lan === to?.lan && target === privateAddress(receiver)) return privateAddress(sender);
    return to?.kind === 'one-to-one' && target === to.address ? from.address : undefined;
  }
}

function privateAddress(host: string): string {
  return `10.0.0.${host.slice(1)}`;
}

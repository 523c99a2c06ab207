/** Finds out at which addresses the hosts of `cluster up` reach each other. */
import { parseIpv4, subnetContains } from '../../../common/pure/net/ipv4.ts';
import { lastLine, type Ssh } from '../ssh-port.ts';
import type { PortPair } from './firewall.ts';
import { isMember, memberOf } from './host-checks.ts';
import type { HostAddress } from './host-facts.ts';
import { type Arrival, probeScript, readArrivals } from './probe-script.ts';
import type { Host, Survey } from './survey.ts';
import type { Wishes } from './wishes.ts';

/** What is known of the paths between hosts. Each `run` adds to it. */
export class AddressTest {
  /** The named hosts, then the other nodes that ssh reaches. */
  readonly hosts: readonly Host[];
  /** Why the test did not run on a host. */
  readonly failures: Map<Host, string> = new Map();
  readonly #survey: Survey;
  readonly #wishes: Wishes;
  /** By receiver. */
  readonly #arrivals = new Map<Host, readonly Arrival[]>();
  /** Addresses that may be a host's although it does not list them: where ssh finds it, and where its packets come from. */
  readonly #outer = new Map<Host, readonly number[]>();

  constructor(survey: Survey, wishes: Wishes) {
    this.#survey = survey;
    this.#wishes = wishes;
    this.hosts = [...survey.hosts, ...survey.others.filter((host) => isMember(host, survey))];
  }

  /** Tests the candidates between each new host and all others. */
  async run(
    ssh: Ssh,
    round: { readonly ports: readonly PortPair[]; readonly seconds: number },
    signal: AbortSignal,
  ): Promise<void> {
    const fresh = this.hosts.filter((host) => !isMember(host, this.#survey));
    await Promise.all(
      fresh.map(async (host) => {
        const dialed = parseIpv4(await ssh.addressOf(host.destination, signal));
        this.#outer.set(host, [...(dialed === undefined ? [] : [dialed]), ...this.sources(host)]);
      }),
    );
    const token = this.hosts[0]?.nonce ?? '';
    const probe = async (host: Host, sender: number): Promise<void> => {
      const peers = (fresh.includes(host) ? this.hosts : fresh).filter((peer) => peer !== host);
      const addresses = peers.flatMap((peer) =>
        this.candidates(peer).map(({ address }) => address),
      );
      const script = probeScript({ ...round, token, sender, targets: [...new Set(addresses)] });
      const { stdout, stderr } = await ssh.run(host.destination, script, signal);
      const arrivals = readArrivals(stdout);
      if (arrivals === undefined) this.failures.set(host, lastLine(stderr));
      else this.#arrivals.set(host, [...(this.#arrivals.get(host) ?? []), ...arrivals]);
    };
    await Promise.all(this.hosts.map(probe));
  }

  /** The addresses that a host may advertise. One that it does not list has no device. */
  candidates(host: Host): readonly HostAddress[] {
    const { subnets, addresses } = this.#wishes;
    const described = (address: number): HostAddress =>
      host.addresses.find((own) => own.address === address) ?? { address, prefix: 32, device: '' };
    const fixed = memberOf(host, this.#survey)?.address ?? addresses.get(host.destination);
    if (fixed !== undefined) return [described(fixed)];
    const all = [...host.addresses.map(({ address }) => address), ...(this.#outer.get(host) ?? [])];
    return [...new Set(all)]
      .filter(
        (one) => subnets.length === 0 || subnets.some((subnet) => subnetContains(subnet, one)),
      )
      .map(described);
  }

  isTested(host: Host): boolean {
    return this.#arrivals.has(host);
  }

  /** What `receiver` got of the packets that `sender` sent to `address`, or to any address. */
  arrivals(sender: Host, receiver: Host, address?: number): readonly Arrival[] {
    const number = sender === receiver ? -1 : this.hosts.indexOf(sender);
    return (this.#arrivals.get(receiver) ?? []).filter(
      (one) => one.sender === number && one.target === (address ?? one.target),
    );
  }

  /** The addresses from which the other hosts got a host's packets. */
  sources(sender: Host): readonly number[] {
    return this.hosts.flatMap((host) => this.arrivals(sender, host).map(({ source }) => source));
  }
}

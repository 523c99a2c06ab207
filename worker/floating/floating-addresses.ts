import { invalid } from '../../common/pure/errors.ts';
import { parseIpv4 } from '../../common/pure/net/ipv4.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { ServerCall } from '../../common/ports/rpc.ts';
import { errorOf } from '../../common/run/failures.ts';
import type { FloatingGroup } from '../../proto/gen/dispatcher.ts';
import {
  newAddressCheck,
  type AddressCheck,
  type CheckAddressRequest,
} from '../../proto/gen/floating.ts';
import type { FloatingReport } from '../../proto/gen/objects.ts';
import type { AddressChecksServer } from '../../proto/rpc/floating.ts';
import { addressClash } from '../dataplane/floating/placement.ts';
import { AddressKeeper, keeperPollMs, placementOn, type KeeperParts } from './address-keeper.ts';
import { AddressTools, removeAddresses } from './address-tools.ts';
import { deadlines } from '../deadlines.ts';

const providerMs = 10_000;

/** Keeps one `AddressKeeper` for each floating address in the journal's topology, so it needs no manager. */
export class FloatingAddresses implements AddressChecksServer {
  readonly #parts: KeeperParts;
  readonly #keepers = new Map<string, AddressKeeper>();
  readonly #changed = new Wakeup();
  #isExpelled = false;

  constructor(parts: KeeperParts) {
    this.#parts = parts;
    for (const group of this.#groups())
      this.#keepers.set(group.address, new AddressKeeper(parts, group));
  }

  get reports(): FloatingReport[] {
    return Array.from(this.#keepers.values(), ({ report }) => report);
  }

  topologyChanged(): void {
    this.#changed.notify();
  }

  /** A node that the managers no longer know gets no advertisements, and would take every address. */
  setExpelled(isExpelled: boolean): void {
    this.#isExpelled = isExpelled;
    this.#changed.notify();
  }

  async run(signal: AbortSignal): Promise<void> {
    await using jobs = new TaskGroup(signal);
    const stops = new Map<string, AbortController>();
    await this.#attempt(removeAddresses(this.#parts, [...this.#keepers.keys()], signal));
    while (!jobs.signal.aborted) {
      const groups = new Map(this.#groups().map((group) => [group.address, group]));
      for (const [address, group] of groups)
        this.#keepers.getOrInsertComputed(address, () => new AddressKeeper(this.#parts, group));
      for (const [address, keeper] of this.#keepers) {
        const stop = stops.get(address) ?? new AbortController();
        const group = groups.get(address);
        if (group?.provider === keeper.group.provider) keeper.group = group;
        else stop.abort();
        if (stops.has(address)) continue;
        stops.set(address, stop);
        this.#parts.reportChanged();
        jobs.spawn(address, async (inner) => {
          await keeper.run(AbortSignal.any([inner, stop.signal]));
          inner.throwIfAborted();
          await this.#attempt(new AddressTools(this.#parts, address).remove(inner));
          stops.delete(address);
          this.#keepers.delete(address);
          this.#parts.reportChanged();
          this.#changed.notify();
        });
      }
      await this.#changed.wait(jobs.signal);
    }
  }

  /** Moves the addresses away before the node stops serving. */
  async handOver(): Promise<void> {
    const { clock } = this.#parts;
    const shared = [...this.#keepers.values()].filter(({ group }) => group.members.length > 1);
    if (shared.length === 0) return;
    const { signal } = new AbortController();
    const held = (): AddressKeeper[] => shared.filter(({ report }) => report.heldSinceMs > 0);
    const isRouted = held().some(({ group }) => group.provider);
    const endsAtMs = clock.nowMs() + deadlines.addressHandOverMs;
    for (const keeper of shared) keeper.stepDown();
    while (held().length > 0 && clock.nowMs() < endsAtMs) await clock.sleep(keeperPollMs, signal);
    await clock.sleep(isRouted ? providerMs : 2 * keeperPollMs, signal);
  }

  async checkAddress(request: CheckAddressRequest, { signal }: ServerCall): Promise<AddressCheck> {
    const { host } = this.#parts;
    const { address, provider } = request;
    if (parseIpv4(address) === undefined) throw invalid('not an IPv4 address');
    const addresses = host.addresses();
    const placement = placementOn(this.#parts, request, addresses);
    const check = newAddressCheck({
      refusal: addressClash(address, addresses),
      routerIds: Uint8Array.from(host.foreignRouterIds()),
    });
    if (typeof placement === 'string') return { ...check, obstacle: placement };
    if (provider) {
      const refusal = 'another machine serves a website on it: unassign it at the provider first';
      const answers = await Promise.all(
        [80, 443].map((port) => host.accepts(address, port, signal)),
      );
      return answers.includes(true) ? { ...check, refusal } : check;
    }
    const other = await new AddressTools(this.#parts, address).answeredBy(placement.device, signal);
    return other === ''
      ? check
      : { ...check, refusal: `another machine (${other}) answers for it` };
  }

  #groups(): readonly FloatingGroup[] {
    const groups = this.#isExpelled ? [] : (this.#parts.topology()?.floating ?? []);
    return groups.filter(({ address }) => parseIpv4(address) !== undefined);
  }

  async #attempt(removal: Promise<void>): Promise<void> {
    const error = await errorOf(removal);
    if (error) this.#parts.log.at('warn', 'cannot remove a floating address', { error });
  }
}

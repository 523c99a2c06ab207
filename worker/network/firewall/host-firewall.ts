import type { Clock } from '../../../common/ports/clock.ts';
import type { Commands } from '../../../common/ports/commands.ts';
import type { Log } from '../../../common/ports/log.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { pollDelayMs } from '../../../common/run/poll-delay.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { PacketLosses } from '../../dataplane/firewall/packet-losses.ts';
import type { Openings } from '../../dataplane/firewall/openings.ts';
import { isUfwActive, ufwLines } from '../../dataplane/firewall/ufw.ts';
import type { TableListing } from '../../dataplane/kernel/nft-listing.ts';
import type { HostFiles } from '../host-files.ts';
import { KernelTools, type ListingObserver } from '../kernel-tools.ts';
import { networkRulesCheckMs } from '../limits.ts';
import { FirewallTools, strictError } from './firewall-tools.ts';
import { PlainFirewall } from './plain-firewall.ts';

/** systemd creates this link each time the unit starts, and removes it when the unit stops. */
const firewalldUnit = '/run/systemd/units/invocation:firewalld.service';
const firewalldConfig = '/etc/firewalld/firewalld.conf';
const firewalldFiles = [firewalldUnit, '/etc/firewalld/zones', firewalldConfig];
const ufwIpv6Rules = '/etc/ufw/user6.rules';

/** The longest wait of `whenOpened`, and its polling interval. */
const firstWriteMs = 15_000;
const firstWritePollMs = 50;
/** The pause after a failed attempt doubles up to this limit. */
const retryMsMax = 300_000;
/** Attempts to find the rules of a firewalld that is starting. They never appear in another network namespace. */
const attemptsWhileStarting = 6;
/** Failed attempts before the node warns. One fails whenever it meets a reload. */
const attemptsBeforeWarning = 2;

const plainRules = "the host's firewall";
type Firewall = 'ufw' | 'firewalld' | typeof plainRules;

interface HostFirewallParts {
  readonly commands: Commands;
  readonly files: Pick<HostFiles, 'stamp' | 'read'> | undefined;
  readonly clock: Clock;
  readonly log: Log;
  /** Undefined while the openings are not known, as just after a restart. */
  readonly openings: () => Openings | undefined;
  readonly warningsChanged: () => void;
}

/** What was last written to one firewall. */
interface Written {
  /** The openings and the firewall's own state at that time. */
  readonly stamp: string;
  readonly failures: number;
  readonly retryAtMs: number;
  readonly warning: string;
}

/** Keeps Shoal's openings in ufw, firewalld and plain rules. It starts processes only when the openings or the firewall have changed, or to retry. */
export class HostFirewall implements ListingObserver {
  readonly #parts: HostFirewallParts;
  readonly #tools: FirewallTools;
  readonly #plain: PlainFirewall;
  readonly #losses = new PacketLosses();
  readonly #changed = new Wakeup();
  readonly #written = new Map<Firewall, Written>();
  #ufwStamp = '';

  constructor(parts: HostFirewallParts) {
    this.#parts = parts;
    this.#tools = new FirewallTools(parts.commands);
    this.#plain = new PlainFirewall(parts.commands);
  }

  get warnings(): string[] {
    const failures = [...this.#written.values()].flatMap(({ warning }) => warning || []);
    return [...this.#losses.warnings, ...failures, ...this.#plain.warnings];
  }

  openingsChanged(): void {
    this.#changed.notify();
  }

  /** Call this when an nftables rule may have changed. */
  rulesChanged(): void {
    this.#plain.mayHaveChanged();
    this.#changed.notify();
  }

  tableListed(table: TableListing | undefined): void {
    this.#losses.note(table?.counts ?? new Map());
    if (!table?.entries.some(({ collection }) => collection === 'dns')) this.#losses.forget();
    // The kernel's monitor does not report a chain's new policy.
    if (this.#losses.warnings.length > 0) this.#plain.mayHaveChanged();
  }

  iptablesListed(listing: string): void {
    const stamp = isUfwActive(listing) ? ufwLines(listing).join('\n') : '';
    const plainStamp = this.#plain.stamp;
    this.#plain.iptablesListed(listing);
    if (stamp !== this.#ufwStamp || plainStamp !== this.#plain.stamp) this.#changed.notify();
    this.#ufwStamp = stamp;
  }

  /** Waits until each firewall has had its first write, so that the node's first containers start with a working network. */
  async whenOpened(signal: AbortSignal): Promise<void> {
    const isDue = (): boolean =>
      (this.#plain.stamp !== '' &&
        this.#parts.openings() !== undefined &&
        !this.#written.has(plainRules)) ||
      (this.#ufwStamp !== '' && !this.#written.has('ufw')) ||
      (this.#firewalldStamps().join('') !== '' && !this.#written.has('firewalld'));
    const { clock } = this.#parts;
    const endsAtMs = clock.nowMs() + firstWriteMs;
    while (isDue() && clock.nowMs() < endsAtMs) await clock.sleep(firstWritePollMs, signal);
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, files } = this.#parts;
    while (!signal.aborted) {
      await this.#changed.waitUpTo({
        clock,
        durationMs: pollDelayMs(clock, networkRulesCheckMs),
        signal,
      });
      const openings = this.#parts.openings();
      if (openings === undefined) continue;
      const wanted = JSON.stringify(openings);
      if (this.#plain.stamp !== '')
        await this.#write(plainRules, wanted + this.#plain.stamp, signal, () =>
          this.#writePlain(openings, signal),
        );
      const ufwStamp = this.#ufwStamp && this.#ufwStamp + (files?.stamp(ufwIpv6Rules) ?? '');
      if (ufwStamp === '') this.#written.delete('ufw');
      else
        await this.#write('ufw', wanted + ufwStamp, signal, async () => {
          await this.#tools.writeUfw(openings, signal);
          return true;
        });
      const stamps = this.#firewalldStamps();
      if (stamps.join('') === '') this.#written.delete('firewalld');
      else
        await this.#write('firewalld', wanted + stamps.join(), signal, async () => {
          const isRunning = await this.#tools.writeFirewalld(openings, signal);
          // The setting takes effect at the next reload, which changes no file.
          const isStrict = /^StrictForwardPorts *= *(yes|true)/im.test(
            files?.read(firewalldConfig) ?? '',
          );
          if (isRunning && isStrict) throw strictError();
          // A firewalld that is starting has no rules yet.
          return isRunning || stamps[0] === '';
        });
    }
  }

  /** While packets are lost, each run reads their counts, which makes the next run due. */
  async #writePlain(openings: Openings, signal: AbortSignal): Promise<true> {
    const isRepaired = await this.#plain.write(openings, signal);
    if (isRepaired || this.#losses.warnings.length > 0)
      await new KernelTools(this.#parts.commands, this).table(signal);
    if (isRepaired) this.#losses.forget();
    return true;
  }

  #firewalldStamps(): string[] {
    return firewalldFiles.map((path) => this.#parts.files?.stamp(path) ?? '');
  }

  /** @param write returns false when it should run again later */
  async #write(
    firewall: Firewall,
    stamp: string,
    signal: AbortSignal,
    write: () => Promise<boolean>,
  ): Promise<void> {
    const { clock, log, warningsChanged } = this.#parts;
    const last = this.#written.get(firewall);
    if (last?.stamp === stamp && clock.nowMs() < last.retryAtMs) return;
    const failures = (last?.stamp === stamp ? last.failures : 0) + 1;
    let warning = '';
    const isDone = await write().catch((error: unknown) => {
      if (!isShoalError(error) || signal.aborted) throw error;
      if (failures >= attemptsBeforeWarning || (last?.warning ?? '') !== '')
        warning = `${firewall} may block Shoal's traffic: ${error.message}`;
      return false;
    });
    const isFinal = isDone || (warning === '' && failures >= attemptsWhileStarting);
    const pauseMs = isFinal ? Infinity : Math.min(500 * 2 ** failures, retryMsMax);
    this.#written.set(firewall, { stamp, failures, retryAtMs: clock.nowMs() + pauseMs, warning });
    if (warning === (last?.warning ?? '')) return;
    if (warning !== '') log.at('warn', 'cannot open the host firewall; retrying', { warning });
    warningsChanged();
  }
}

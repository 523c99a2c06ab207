import type { Clock } from '../../common/ports/clock.ts';
import { backoffMs } from '../../common/pure/backoff.ts';
import type { FloatingMember } from '../../proto/gen/dispatcher.ts';
import type { FloatingHost, VrrpInstance } from './port.ts';

const retryBackoff = { firstMs: 1000, maxMs: 30_000 };
/** After this many failures in a row, the node lets another try. It counts as faulty for `faultMs` after the last. */
const failuresBeforeFault = 3;
const faultMs = 300_000;
/** When the holder repeats its claim after the loss of a member. The second delay outlasts a slow run of that member's program. */
const reclaimDelaysMs = [5000, 45_000];

interface ProgramParts {
  readonly host: FloatingHost;
  readonly clock: Clock;
}

/** Runs `--address-program` after each election that this node wins, until it succeeds. */
export class ProviderProgram {
  readonly #parts: ProgramParts;
  readonly #address: string;
  readonly #instance: VrrpInstance;
  /** Aborts when the node loses the address, because a late call would take it from the new holder. */
  #tenure: AbortController | undefined;
  /** The provider may have pointed elsewhere since the last success. This does not depend on keepalived's scripts. */
  #isOwed = false;
  #liveIds: readonly string[] = [];
  #reclaimsAtMs: readonly number[] = [];
  #failed: { readonly count: number; readonly atMs: number; readonly error: string } | undefined;

  constructor(parts: ProgramParts, address: string, instance: VrrpInstance) {
    this.#parts = parts;
    this.#address = address;
    this.#instance = instance;
  }

  get isPending(): boolean {
    return (
      this.#tenure !== undefined && (this.#isOwed || this.#instance.unconfirmedElection() !== '')
    );
  }

  get error(): string {
    const { atMs = 0, error = '' } = this.#failed ?? {};
    return this.#parts.clock.nowMs() - atMs < faultMs ? error : '';
  }

  get fault(): string {
    const isFaulty = this.error !== '' && (this.#failed?.count ?? 0) >= failuresBeforeFault;
    return isFaulty ? 'its --address-program fails' : '';
  }

  setHolding(holds: boolean): void {
    this.#isOwed ||= !holds;
    if (!holds) this.#tenure?.abort();
    this.#tenure = holds ? (this.#tenure ?? new AbortController()) : undefined;
  }

  /** A member that is cut off from its peers elects itself, and may still reach the provider. The holder must undo that claim. */
  setMembers(members: readonly FloatingMember[]): void {
    const liveIds = members.filter(({ down }) => !down).map(({ nodeId }) => nodeId);
    if (this.#liveIds.some((id) => !liveIds.includes(id)))
      this.#reclaimsAtMs = reclaimDelaysMs.map((delayMs) => this.#parts.clock.nowMs() + delayMs);
    this.#liveIds = liveIds;
  }

  async runIfDue(signal: AbortSignal): Promise<void> {
    const { host, clock } = this.#parts;
    const failed = this.#failed;
    const later = this.#reclaimsAtMs.filter((atMs) => atMs > clock.nowMs());
    this.#isOwed ||= later.length < this.#reclaimsAtMs.length;
    this.#reclaimsAtMs = later;
    if (this.#tenure === undefined || !this.isPending) return;
    if (failed && clock.nowMs() < failed.atMs + backoffMs(retryBackoff, failed.count - 1)) return;
    const election = this.#instance.unconfirmedElection();
    const ended = AbortSignal.any([signal, this.#tenure.signal]);
    const error = await host.runAddressProgram(this.#address, ended);
    if (ended.aborted) return;
    const count = (failed?.count ?? 0) + 1;
    this.#failed = error === '' ? undefined : { count, atMs: clock.nowMs(), error };
    this.#isOwed = error !== '';
    if (error === '') this.#instance.confirmElection(election);
  }
}

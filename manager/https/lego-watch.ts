import type { Clock } from '../../common/ports/clock.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import type { DnsProvider } from '../../proto/gen/objects.ts';
import { isRehearsal } from '../store/cluster-restore.ts';
import type { StoreView } from '../store/view.ts';
import { dnsZones } from './dns-zones.ts';
import type { Lego } from './port.ts';

const pollMs = 5000;
const checkMs = 20_000;
/** Some providers log in when they are set up, so a failed check is repeated rarely. */
const recheckMs = 600_000;

interface WatchParts {
  readonly lego: Lego;
  readonly view: () => StoreView;
  readonly clock: Clock;
}

interface Check {
  /** The zone's version and the installed program. */
  readonly subject: string;
  readonly problem: string | undefined;
  readonly untilMs: number;
}

/** Checks that this manager's lego can serve every zone, because any manager may become the leader. */
export class LegoWatch {
  readonly #parts: WatchParts;
  #checks: ReadonlyMap<string, Check> = new Map();

  constructor(parts: WatchParts) {
    this.#parts = parts;
  }

  get warning(): string | undefined {
    const failed = [...this.#checks].filter(([, { problem }]) => problem !== undefined);
    const lines = [...Map.groupBy(failed, ([, { problem }]) => problem)].map(
      ([problem, same]) =>
        `this manager cannot renew the certificates of ${same.map(([zone]) => zone).join(', ')}: ${problem}`,
    );
    return lines.join('; ') || undefined;
  }

  /** Says why this manager cannot use a provider. Undefined if it can. */
  async problemWith(provider: DnsProvider, signal: AbortSignal): Promise<string | undefined> {
    const { lego, clock } = this.#parts;
    const error = (): Error => new Error('lego did not set up the provider in time');
    try {
      const deadline = { clock, durationMs: checkMs, error, signal };
      await withDeadline(deadline, (inner) => lego.check(provider, inner));
      return undefined;
    } catch (cause) {
      signal.throwIfAborted();
      return cause instanceof Error ? cause.message : String(cause);
    }
  }

  /** Runs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { lego, view, clock } = this.#parts;
    for (; ; await clock.sleep(pollMs, signal)) {
      const checks = new Map<string, Check>();
      for (const { name, provider, version } of isRehearsal(view()) ? [] : dnsZones(view())) {
        const subject = `${version} ${await lego.installation()}`;
        let check = this.#checks.get(name);
        if (check?.subject !== subject || check.untilMs <= clock.nowMs()) {
          const problem = await this.problemWith(provider, signal);
          check = { subject, problem, untilMs: problem ? clock.nowMs() + recheckMs : Infinity };
        }
        checks.set(name, check);
      }
      this.#checks = checks;
    }
  }
}

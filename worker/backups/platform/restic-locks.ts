// `restic unlock` judges a lock by its time, host name and pid, so it removes a live one that comes from a
// machine with a slow clock or the same name, or from a container. A live restic replaces its lock file every
// five minutes. This module therefore measures on the node's monotonic clock how long a lock keeps its id.
import { hostname } from 'node:os';
import { numberOf, textOf } from '../../../common/platform/engine/parse.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import type { LockWait } from '../port.ts';
import { parseLine } from './restic-output.ts';
import { programOf, type ResticRuns } from './restic-runs.ts';
import { deadlines } from '../../deadlines.ts';

/** A lock that keeps its id for this long has missed a refresh. */
const missedRefreshMs = 360_000;
/** restic's own limit for a lock without a refresh. */
const expiryMs = 1_800_000;
const pollMs = { first: 1000, max: 30_000 };

interface Lock {
  readonly id: string;
  readonly isExclusive: boolean;
  /** Empty if the lock could not be read. */
  readonly hostname: string;
  readonly pid: number;
  /** On the clock of the holder. */
  readonly timeMs: number;
  /** On this node's monotonic clock. */
  readonly firstSeenMs: number;
}

/** The locks of the latest listing, by the repository's location. The jobs of a node share it. */
export type SeenLocks = Map<string, readonly Lock[]>;

interface LockParts {
  readonly location: string;
  readonly seen: SeenLocks;
  readonly runs: ResticRuns;
  readonly clock: Clock;
  /** Returns the output of a short restic command, or throws. */
  readonly output: (args: readonly string[], signal: AbortSignal) => Promise<string>;
}

/** The locks that other processes hold on one repository. */
export class ResticLocks {
  readonly #parts: LockParts;

  constructor(parts: LockParts) {
    this.#parts = parts;
  }

  /** Removes the locks if all of them are dead, because restic cannot remove a single one. Returns those that are left. */
  async removeDead(signal: AbortSignal): Promise<readonly Lock[]> {
    let locks = await this.#list(signal);
    // The plain command spares a lock that is taken meanwhile, but also a dead one with a time in the future.
    for (const flags of [[], ['--remove-all']]) {
      const verdicts = await Promise.all(locks.map((lock) => this.#isDead(lock)));
      if (locks.length === 0 || verdicts.includes(false)) break;
      // The plain command probes a pid with SIGHUP, which would end a program that has the pid by now.
      const programs = await Promise.all(locks.filter(isLocal).map(({ pid }) => programOf(pid)));
      if (flags.length === 0 && programs.some((name) => name !== undefined)) continue;
      await this.#parts.output(['unlock', ...flags], signal);
      locks = await this.#list(signal);
    }
    return locks;
  }

  /** Waits until no exclusive lock keeps a backup out. @throws ShoalError `tooBusy` at the limit */
  async awaitShared(
    { waiting, waitMaxMs = deadlines.backupLockMs }: LockWait,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock } = this.#parts;
    const untilMs = clock.nowMs() + waitMaxMs;
    for (let waitMs = pollMs.first; ; waitMs = Math.min(2 * waitMs, pollMs.max)) {
      const lock = (await this.removeDead(signal)).find(({ isExclusive }) => isExclusive);
      if (lock === undefined) return;
      const holder = `restic (PID ${lock.pid} on ${lock.hostname})`;
      if (clock.nowMs() >= untilMs)
        throw new ShoalError(
          'tooBusy',
          `${holder} has kept the repository locked for ${waitMaxMs / 60_000} min`,
        );
      waiting?.(`waiting for the lock of ${holder}`);
      await clock.sleep(waitMs, signal);
    }
  }

  async #isDead(lock: Lock): Promise<boolean> {
    const { clock, runs } = this.#parts;
    const seemsGone = isLocal(lock) && (await programOf(lock.pid))?.includes('restic') !== true;
    if (seemsGone && (await runs.has(lock.pid, lock.timeMs))) return true;
    const seemsDead = seemsGone || clock.wallMs() - lock.timeMs > expiryMs;
    return clock.nowMs() - lock.firstSeenMs >= (seemsDead ? missedRefreshMs : expiryMs);
  }

  async #list(signal: AbortSignal): Promise<readonly Lock[]> {
    const { location, seen, output, clock } = this.#parts;
    const ids = (await output(['list', 'locks', '--no-lock'], signal)).match(/^[0-9a-f]{64}$/gm);
    const locks: Lock[] = [];
    for (const id of ids ?? []) {
      const known = seen.get(location)?.find((lock) => lock.id === id);
      const firstSeenMs = known?.firstSeenMs ?? clock.nowMs();
      locks.push(known?.hostname ? known : { ...(await this.#read(id, signal)), firstSeenMs });
    }
    if (locks.length === 0) seen.delete(location);
    else seen.set(location, locks);
    return locks;
  }

  async #read(id: string, signal: AbortSignal): Promise<Omit<Lock, 'firstSeenMs'>> {
    const reading = this.#parts.output(['cat', 'lock', id, '--no-lock'], signal);
    // The holder may have replaced or released the lock since the listing.
    const text = (await orUndefined(reading, signal)) ?? '';
    const value = parseLine(text);
    return {
      id,
      isExclusive: /"exclusive": ?true/.test(text),
      hostname: textOf(value, 'hostname'),
      pid: numberOf(value, 'pid'),
      timeMs: Date.parse(textOf(value, 'time')) || Infinity,
    };
  }
}

function isLocal(lock: Lock): boolean {
  return lock.hostname === hostname();
}

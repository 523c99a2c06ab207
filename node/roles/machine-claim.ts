import type { Log } from '../../common/ports/log.ts';
import { isShoalError, type ShoalError } from '../../common/pure/errors.ts';
import { machineError, machineRefusalOf } from '../../common/pure/cluster/machine-verdict.ts';
import { newReadyRequest } from '../../proto/gen/dispatcher.ts';
import { newMachine, type Machine } from '../../proto/gen/objects.ts';
import { dispatcherClient } from '../../proto/rpc/dispatcher.ts';
import type { Identity, IdentityStore, OwnMachine } from './identity.ts';
import type { RoleHost } from './port.ts';
import { expelledText } from './role-tracker.ts';
import type { ManagerDialsParts } from './manager-dials.ts';

const askEveryMs = 2000;
const answerMs = 10_000;
/** One of several managers starts after this long without a verdict, because the quorum may need it. The original's daemon restarts faster. */
const silenceMaxMs = 30_000;
/** The managers count a dead original as down well within this time. */
const normalWaitMs = 120_000;

const unansweredText =
  'this machine is not the one that last ran as this node, and runs nothing until a manager admits it: check that it reaches their cluster port, or give their new address with --managers. If the other machine still runs, run "shoal leave --force" here and join again';

const onlyManagerText =
  'this machine is not the one that last ran as the only manager, which does not answer. If that machine still ran, both would run the jobs and write to the same backups, so this one runs nothing. If that machine is gone for good, run "shoal init --force-new-cluster" here. Otherwise run "shoal leave --force" here';

export interface MachineClaimParts extends ManagerDialsParts {
  readonly managersAt: readonly string[];
  readonly host: Pick<RoleHost, 'standDown'>;
  readonly log: Log;
  readonly degraded: (reason: string) => void;
}

/**
 * This machine's claim to its node. A machine that does not hold the node starts no role: even an
 * agent without a session would restart containers, and take the holder's WireGuard traffic and
 * floating addresses.
 */
export class MachineClaim {
  readonly #parts: MachineClaimParts;
  #shown = '';
  #stoodDownAs: OwnMachine['state'] = 'new';
  #needsRoles = false;

  constructor(parts: MachineClaimParts) {
    this.#parts = parts;
  }

  /** What the managers judge. */
  get machine(): Machine | undefined {
    const { machine } = this.#parts.identity.current;
    const hasRun = this.#state === 'holder' || this.#state === 'undecided';
    return machine && newMachine({ id: machine.id, boot: machine.boot, hasRun });
  }

  get isHolder(): boolean {
    return this.#state === 'holder';
  }

  get #state(): OwnMachine['state'] {
    return this.#parts.identity.current.machine?.state ?? 'holder';
  }

  /** A manager has accepted this machine. */
  async admitted(): Promise<void> {
    if (!this.isHolder) await this.#change({ state: 'holder' });
  }

  /** Only the roles can install the certificate with which a new machine could ask. */
  needsRoles(): void {
    this.#needsRoles = true;
  }

  /** Follows the verdict in a manager's error, if it has one. @returns true if the roles must stop */
  async follow(error: unknown): Promise<boolean> {
    const refusal = machineRefusalOf(error);
    const boot = this.machine?.boot ?? '';
    if (refusal === 'twin') await this.#change({ id: `t${boot}` });
    if (refusal !== 'refused' && refusal !== 'undecided') return false;
    if (refusal !== this.#state) await this.#change({ state: refusal });
    return true;
  }

  /** Asks the managers until the roles may start. @throws the reason of `signal` */
  async untilAdmitted(signal: AbortSignal): Promise<void> {
    const { identity, clock } = this.#parts;
    // With --force-new-cluster an admin has chosen this machine. Its own log may list its old id as refused.
    if (identity.current.recoversAs !== undefined)
      await this.#change({ id: `r${String(identity.current.recoversAs)}`, state: 'holder' });
    const startMs = clock.nowMs();
    for (let answeredMs = startMs; !this.isHolder;) {
      await this.#standDown(signal);
      const errors = await this.#askAll(signal);
      if (errors === undefined) return await this.admitted();
      const verdicts = errors.filter((error) => machineRefusalOf(error) !== undefined);
      for (const verdict of verdicts) await this.follow(verdict);
      const isRemoved = errors.some(({ code }) => code === 'notFound');
      if (verdicts.length > 0 || isRemoved) answeredMs = clock.nowMs();
      const isSilent = clock.nowMs() - answeredMs >= silenceMaxMs;
      if (isSilent && this.#mayStartUnasked) return;
      const waitText = answeredMs - startMs < normalWaitMs ? '' : machineError('wait').message;
      const silentText = isOnlyManager(identity.current) ? onlyManagerText : unansweredText;
      this.#show(isRemoved ? expelledText : this.#refusal || (isSilent ? silentText : waitText));
      await clock.sleep(askEveryMs, signal);
    }
  }

  get #mayStartUnasked(): boolean {
    const { current } = this.#parts.identity;
    const isNeeded = this.#needsRoles || current.role === 'manager';
    return this.#state === 'new' && isNeeded && !isOnlyManager(current);
  }

  /** The managers' lasting verdict, or empty. */
  get #refusal(): string {
    const state = this.#state;
    return state === 'refused' || state === 'undecided' ? machineError(state).message : '';
  }

  /**
   * The address book includes a manager's own former address, where the original may still serve.
   * @returns undefined if a manager admits this machine, otherwise the error of each
   */
  async #askAll(signal: AbortSignal): Promise<readonly ShoalError[] | undefined> {
    const { identity, managersAt, dialer } = this.#parts;
    const known = identity.current.managers.map(({ address }) => address);
    const request = newReadyRequest({ machine: this.machine });
    await using channels = new AsyncDisposableStack();
    const answers = [...new Set([...known, ...managersAt])].map((address) => {
      const channel = channels.use(dialer.dial({ nodeId: undefined, address, isPatient: true }));
      return dispatcherClient(channel).ready(request, { signal, deadlineMs: answerMs });
    });
    try {
      await Promise.any(answers);
      return undefined;
    } catch (all) {
      signal.throwIfAborted();
      return (all as AggregateError).errors.map((error: unknown) => {
        if (!isShoalError(error)) throw error;
        return error;
      });
    }
  }

  async #standDown(signal: AbortSignal): Promise<void> {
    const state = this.#state;
    if (state === this.#stoodDownAs) return;
    this.#show(this.#refusal);
    try {
      await this.#parts.host.standDown?.({ stopsTasks: state === 'refused' }, signal);
      this.#stoodDownAs = state;
    } catch (error) {
      if (!isShoalError(error)) throw error;
      this.#parts.log.at('warn', 'cannot withdraw this machine from the node; retrying', { error });
    }
  }

  #show(reason: string): void {
    if (reason === '' || reason === this.#shown) return;
    this.#shown = reason;
    this.#parts.log.at('error', 'this machine does not hold its node', { reason });
    this.#parts.degraded(reason);
  }

  async #change(changes: Partial<OwnMachine>): Promise<void> {
    const { identity, log } = this.#parts;
    const { machine } = identity.current;
    if (machine !== undefined) await saveMachine(identity, { ...machine, ...changes }, log);
  }
}

/** An only manager is its own quorum, so no other node can keep a copy of it from running a second cluster. */
export function isOnlyManager({ role, nodeId, managers }: Identity): boolean {
  return role === 'manager' && managers.every((one) => one.nodeId === nodeId);
}

/** A full disk does not stop the node: the record applies in memory, and the managers repeat their verdict. */
export async function saveMachine(
  identity: IdentityStore,
  machine: OwnMachine,
  log: Log,
): Promise<void> {
  await identity.change({ machine }).catch((error: unknown) => {
    log.at('warn', 'cannot persist the record of this machine', { error });
  });
}

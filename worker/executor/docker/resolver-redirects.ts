import type { Clock } from '../../../common/ports/clock.ts';
import type { CommandResult, Commands } from '../../../common/ports/commands.ts';
import type { ContainerDetails, EngineApi } from '../../../common/ports/engine-api.ts';
import type { Log } from '../../../common/ports/log.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { pollDelayMs } from '../../../common/run/poll-delay.ts';
import type { Topology } from '../../../proto/gen/dispatcher.ts';
import {
  natScripts,
  redirectScript,
  type Redirect,
} from '../../dataplane/kernel/resolver-redirect.ts';
import type { TaskNetworks } from '../networks.ts';

/** Interval at which failed containers are tried again, and the topology is looked at. */
const retryMs = 10_000;

export interface ResolverRedirectsParts {
  readonly engine: EngineApi;
  readonly commands: Commands;
  readonly networks: Pick<TaskNetworks, 'engineName'>;
  readonly topology: () => Topology | undefined;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Makes the node's DNS server answer at 127.0.0.11 in containers that have only overlay networks.
 * The engine's resolver would answer from the containers of this node alone, healthy or not.
 */
export class ResolverRedirects {
  readonly #parts: ResolverRedirectsParts;
  readonly #wakeup = new Wakeup();
  /** Ids of the containers to look at. */
  readonly #due = new Set<string>();
  /** By container id: the start and the script that were applied last. */
  readonly #applied = new Map<string, string>();
  #isListDue = false;
  #lastError = '';

  constructor(parts: ResolverRedirectsParts) {
    this.#parts = parts;
  }

  /** Call this when a container has joined or left a network, as it does at each start and stop. */
  changed(containerId: string, isTask: boolean): void {
    // The executor calls `started` for a task.
    if (!this.#isEnabled || (isTask && !this.#applied.has(containerId))) return;
    this.#due.add(containerId);
    this.#wakeup.notify();
  }

  /** Call this when changes may have been missed. */
  changedAll(): void {
    this.#isListDue = true;
    this.#wakeup.notify();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    let wasEnabled = this.#isEnabled;
    while (!signal.aborted) {
      await this.#wakeup.waitUpTo({ clock, durationMs: pollDelayMs(clock, retryMs), signal });
      this.#isListDue ||= wasEnabled !== this.#isEnabled;
      wasEnabled = this.#isEnabled;
      if (this.#isListDue) await this.#attempt(this.#list(signal), signal);
      const due = [...this.#due];
      this.#due.clear();
      for (const id of due)
        if (!(await this.#attempt(this.#look(id, signal), signal))) this.#due.add(id);
    }
  }

  /** Redirects a container that has just started. A failure is repaired later. */
  async started(container: ContainerDetails, signal: AbortSignal): Promise<void> {
    if (!(await this.#attempt(this.#apply(container, signal), signal))) this.#due.add(container.Id);
  }

  get #isEnabled(): boolean {
    return this.#parts.topology() !== undefined;
  }

  async #list(signal: AbortSignal): Promise<void> {
    this.#isListDue = false;
    try {
      const ids = this.#isEnabled ? await this.#parts.engine.listContainers({}, signal) : [];
      for (const { Id, State, FixedAddresses } of ids)
        if (State !== 'exited' && Object.keys(FixedAddresses).length > 0) this.#due.add(Id);
      for (const id of this.#applied.keys()) this.#due.add(id);
    } catch (error) {
      this.#isListDue = true;
      throw error;
    }
  }

  async #look(id: string, signal: AbortSignal): Promise<void> {
    try {
      await this.#apply(await this.#parts.engine.inspectContainer(id, signal), signal);
    } catch (error) {
      if (!isShoalError(error, 'notFound')) throw error;
      this.#applied.delete(id);
    }
  }

  async #apply(container: ContainerDetails, signal: AbortSignal): Promise<void> {
    const { Id: id, State: state } = container;
    const redirect = this.#redirectOf(container);
    // An earlier daemon may have redirected a container that has another network by now.
    const isOurs = redirect !== undefined || this.#applied.has(id) || this.#hasOverlay(container);
    if (state.Pid === 0 || !isOurs) {
      this.#applied.delete(id);
      return;
    }
    const applied = `${state.StartedAt} ${redirect?.address}`;
    if (this.#applied.get(id) === applied) return;
    const { exitCode, stderr } = await this.#write(state.Pid, redirect, signal);
    if (exitCode === 0) this.#applied.set(id, applied);
    // The namespace is gone when the container has ended meanwhile.
    else if (stderr.includes('/ns/net: No such')) this.#applied.delete(id);
    else throw new ShoalError('unavailable', stderr.split('\n', 1)[0] ?? '');
  }

  async #write(
    pid: number,
    redirect: Redirect | undefined,
    signal: AbortSignal,
  ): Promise<CommandResult> {
    const run = (input: string, ...command: string[]): Promise<CommandResult> => {
      const args = [`--net=/proc/${pid}/ns/net`, ...command, '-'];
      return this.#parts.commands.run({ program: 'nsenter', args, input }, signal);
    };
    const result = await run(redirectScript(redirect), 'nft', '-f');
    if (redirect === undefined || !result.stderr.includes('Operation not permitted')) return result;
    const { ip, nft } = natScripts(redirect);
    const routed = await run(ip, 'ip', '-batch');
    return routed.exitCode === 0 ? await run(nft, 'nft', '-f') : routed;
  }

  /** Undefined for a container that needs the engine's resolver, for the names of a local network or for links. */
  #redirectOf({ Networks: endpoints }: ContainerDetails): Redirect | undefined {
    const { topology, networks } = this.#parts;
    const known = topology()?.networks ?? [];
    let redirect: Redirect | undefined;
    for (const [name, { IPAddress: address, Links: links = [] }] of Object.entries(endpoints)) {
      const network = known.find((one) => networks.engineName(one) === name);
      if (network === undefined || links.length > 0) return undefined;
      const isValid = [address, network.gateway].every((text) => parseIpv4(text) !== undefined);
      if (!network.ingress && isValid) redirect ??= { address, gateway: network.gateway };
    }
    return redirect;
  }

  #hasOverlay({ Networks: endpoints }: ContainerDetails): boolean {
    const { topology, networks } = this.#parts;
    const known = topology()?.networks ?? [];
    return known.some((one) => !one.ingress && Object.hasOwn(endpoints, networks.engineName(one)));
  }

  /** Logs a failure, unless it repeats the last one. @returns false when the work should be repeated */
  async #attempt(work: Promise<void>, signal: AbortSignal): Promise<boolean> {
    try {
      await work;
      return true;
    } catch (error) {
      if (!isShoalError(error) || signal.aborted) throw error;
      if (error.code !== 'engineUnavailable' && error.message !== this.#lastError)
        this.#parts.log.at('warn', "cannot send a container's DNS queries to this node", { error });
      this.#lastError = error.message;
      return false;
    }
  }
}

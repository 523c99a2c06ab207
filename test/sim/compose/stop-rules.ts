import type { User } from '../../walk/user.ts';
import type { Nemesis } from '../faults/nemesis.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';
import type { Process, Programs } from './programs.ts';

/** How long after the stop of a last replica its successor must have started. */
const successorMs = 60_000;
const slowSuccessorMs = 180_000;
/** A manager can know of a fault that has lasted this long. */
const noticeMs = 30_000;
/** A host that returns within this time keeps its containers. */
const pauseMsMax = 20_000;

/** Checks invariant C5 at each call that stops a container: Shoal causes no outage. */
export class StopRules {
  readonly #world: World;
  readonly #nemesis: Nemesis;
  readonly #programs: Programs;
  readonly #user: User;
  readonly #stopping = new WeakSet<Process>();
  /** When a program of each stack and role last started. */
  readonly #startedAtMs = new Map<string, number>();

  constructor(world: World, nemesis: Nemesis, user: User) {
    this.#world = world;
    this.#nemesis = nemesis;
    this.#programs = world.programs;
    this.#user = user;
    this.#programs.started = (process) =>
      this.#startedAtMs.set(keyOf(process), world.clock.nowMs());
  }

  asked(node: SimNode, container: string): void {
    const { running } = this.#programs;
    const process = running.find(
      (one) => one.node === node && [one.container.id, one.container.name].includes(container),
    );
    if (process?.isServing !== true || this.#stopping.has(process)) return;
    this.#stopping.add(process);
    if (!this.#isWanted(process) || process.container.health === 'unhealthy') return;
    this.#checkPause(process);
    const others = running.filter(
      (one) => keyOf(one) === keyOf(process) && !this.#stopping.has(one),
    );
    if (others.length === 0 && !this.#user.isTryingBadVersion)
      this.#world.spawn('successor', () => this.#awaitSuccessor(process));
  }

  #isWanted({ stack, role }: Process): boolean {
    return (
      (role === 'web' || role === 'db') && this.#user.clients.get(stack)?.isExpected(role) === true
    );
  }

  #checkPause({ node, container, role }: Process): void {
    const sinceMs = this.#world.clock.nowMs() - 2 * noticeMs;
    const [fault, another] = this.#nemesis.faultsSince(sinceMs);
    if (fault?.kind !== 'hostPause' || another !== undefined || fault.node !== node) return;
    const isShort = fault.endedMs - fault.beganMs < pauseMsMax;
    // A scheduled backup stops a database, and a drain goes on after its command.
    const isUnasked = role === 'web' && this.#user.drained !== node.name;
    if (!isShort || !isUnasked || !this.#user.isIdleSince(fault.beganMs)) return;
    const detail = `${container.name} is stopped, because ${node.name} has paused`;
    this.#world.fail('C5', detail, 'a host has paused');
  }

  async #awaitSuccessor(process: Process): Promise<void> {
    const stoppedMs = this.#world.clock.nowMs();
    const isFaulty = this.#nemesis.faultsSince(stoppedMs).length > 0;
    const byFault = isFaulty ? 'the successor is on a faulty machine' : 'no successor';
    const cause = this.#user.drained === process.node.name ? 'a drain' : byFault;
    const isSlow = this.#world.nodes.some(({ syncMs, wokeUp }) => syncMs > 0 || wokeUp);
    const limitMs = isSlow ? slowSuccessorMs : successorMs;
    await this.#world.sleep(limitMs);
    if ((this.#startedAtMs.get(keyOf(process)) ?? -1) >= stoppedMs)
      return void this.#world.seen.add('a last replica was stopped for a successor');
    const faults = this.#nemesis.faultsSince(stoppedMs - noticeMs);
    if (!this.#isWanted(process) || faults.some(({ beganMs }) => beganMs > stoppedMs - noticeMs))
      return;
    const detail = `${process.container.name} was the last replica, and has no successor ${limitMs} ms after its stop`;
    this.#world.fail('C5', detail, cause);
  }
}

function keyOf({ stack, role }: Process): string {
  return `${stack} ${role}`;
}

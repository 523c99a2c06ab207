import type { StoreEvent } from '../../../manager/store/events.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { WalkCluster } from '../../walk/cluster.ts';
import { givenUpMs, isExcused } from '../../walk/excuses.ts';
import { isOn } from '../../walk/faults.ts';
import type { User } from '../../walk/user.ts';
import type { World } from '../world.ts';
import type { Process } from './programs.ts';
import type { Replicas } from './replicas.ts';

/** How long after the stop of a last replica its successor must have started. */
const successorMs = 60_000;
const slowSuccessorMs = 180_000;
/** A manager can know of a fault that has lasted this long. */
const noticeMs = 30_000;

/** Checks invariant C5 at each call that stops a container: Shoal causes no outage. */
export class StopRules {
  readonly #world: World;
  readonly #cluster: WalkCluster;
  readonly #user: User;
  readonly #replicas: Replicas;
  /** The last failure of a move that a drain has caused. */
  #failedMove: { readonly text: string; readonly atMs: number } | undefined;

  constructor(world: World, cluster: WalkCluster, user: User, replicas: Replicas) {
    this.#world = world;
    this.#cluster = cluster;
    this.#user = user;
    this.#replicas = replicas;
  }

  note({ table, after }: StoreEvent): void {
    const move = table === Table.volumes ? after?.operation : undefined;
    if (move?.automatic && move.error)
      this.#failedMove = { text: move.error, atMs: this.#cluster.nowMs() };
  }

  asked(container: string): void {
    const run = this.#replicas.running(container);
    if (run === undefined || run.stoppedMs !== undefined) return;
    run.stoppedMs = this.#world.clock.nowMs();
    const { process } = run;
    const { stack, role, isServing } = process;
    if (!isServing || (role !== 'web' && role !== 'db')) return;
    if (this.#isExcused(process, { isUnhealthy: process.container.health === 'unhealthy' })) return;
    this.#checkPause(process);
    const isLast = this.#replicas
      .runsOf(stack, role)
      .every(({ stoppedMs, endedMs }) => stoppedMs !== undefined || endedMs < Infinity);
    if (isLast) this.#world.spawn('successor', () => this.#awaitSuccessor(process));
  }

  #isExcused({ stack, role }: Process, facts: object): boolean {
    const isWanted = this.#user.clients.get(stack)?.isExpected(role);
    return isExcused(this.#cluster, 'C5', { isWanted, ...facts });
  }

  #checkPause({ node, container, role }: Process): void {
    const nowMs = this.#world.clock.nowMs();
    const [fault, another] = this.#cluster.faultsSince(nowMs - 2 * noticeMs);
    if (fault?.kind !== 'hostPause' || another !== undefined || !isOn(fault, [node.name])) return;
    const isShort = fault.endedMs - fault.beganMs < givenUpMs;
    const isUnasked = this.#user.standingOrder(role, node.name, nowMs) === undefined;
    if (!isShort || !isUnasked || !this.#user.isIdleSince(fault.beganMs)) return;
    const detail = `${container.name} is stopped, because ${node.name} has paused`;
    this.#world.fail('C5', detail, 'a host has paused');
  }

  async #areOthersDown({ node }: Process): Promise<boolean> {
    const nowMs = this.#world.clock.nowMs();
    const faults = this.#cluster
      .faultsSince(nowMs)
      .filter(({ beganMs }) => nowMs - beganMs >= givenUpMs);
    if (faults.length === 0) return false;
    return (await this.#cluster.get('/nodes'))?.every(
      ({ Description: { Hostname }, Status }) =>
        Hostname === node.name ||
        (Status.State === 'down' && faults.some((one) => isOn(one, [Hostname]))),
    );
  }

  async #awaitSuccessor(process: Process): Promise<void> {
    const { stack, role } = process;
    const stoppedMs = this.#world.clock.nowMs();
    const isFaulty = this.#cluster.faultsSince(stoppedMs).length > 0;
    const byFault = isFaulty ? 'the successor is on a faulty machine' : 'no successor';
    const cause = this.#user.drained === process.node.name ? 'a drain' : byFault;
    const isSlow = this.#world.nodes.some(({ syncMs, wokeUp }) => syncMs > 0 || wokeUp);
    const limitMs = isSlow ? slowSuccessorMs : successorMs;
    const isLastNode = cause === 'a drain' && (await this.#areOthersDown(process));
    await this.#world.sleep(limitMs);
    if (this.#replicas.runsOf(stack, role).some(({ startedMs }) => startedMs >= stoppedMs))
      return void this.#world.seen.add('a last replica was stopped for a successor');
    const sinceMs = stoppedMs - noticeMs;
    const faults = this.#cluster.faultsSince(sinceMs).filter(({ beganMs }) => beganMs > sinceMs);
    // A site starts after its database.
    const nodes = [role, 'db'].flatMap((one) => this.#replicas.nodesOf(stack, one, stoppedMs));
    // The destination of a move has no task yet.
    if (cause === 'a drain') nodes.push(...this.#cluster.nodeNames);
    const text =
      cause === 'a drain' && this.#failedMove?.atMs > stoppedMs ? this.#failedMove.text : '';
    const { isNoisy } = this.#cluster;
    if (this.#isExcused(process, { faults, nodes, isLastNode, text, isNoisy })) return;
    const detail = `${process.container.name} was the last replica, and has no successor ${limitMs} ms after its stop`;
    this.#cluster.fail('C5', cause, detail);
  }
}

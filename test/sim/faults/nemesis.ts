import { seededRandom, type Random } from '../../../common/pure/random.ts';
import type { StruckFault } from '../../walk/faults.ts';
import { Admin } from '../clients/admin.ts';
import { diskFaults } from './disk.ts';
import { engineFaults } from './engine.ts';
import { noEnd, type Begin, type End } from './fault.ts';
import { brokenMachines } from './lasting.ts';
import { machineFaults } from './machine.ts';
import { managerFaults } from './managers.ts';
import { membershipFaults } from './membership.ts';
import { watchReach } from './reach.ts';
import { slowMachines } from './slow.ts';
import { intrude } from '../clients/intruder.ts';
import { Owner } from '../clients/owner.ts';
import { oneOf, type FaultKind } from '../runner/options.ts';
import type { Fault } from '../clients/plan.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';
import { bootClone } from '../clients/clone.ts';

/**
 * The upper bound on the mean message delay once all faults are healed, in virtual milliseconds.
 */
const calmLinkMs = 5;

/** Injects the plan's faults, which may overlap, and heals all of them at the end. */
export class Nemesis {
  readonly #world: World;
  readonly #faults: readonly Fault[];
  readonly #ends = new Set<End>();
  /** The ends of the faults that last through the final checks. */
  readonly #lasting = new Set<End>();
  readonly #struck: StruckFault[] = [];
  readonly #rejoining = new Set<SimNode>();
  readonly #admin: Admin;
  readonly #begins: Readonly<Record<FaultKind, Begin>>;
  #isOver = false;
  /** The virtual time at which the last fault ended; undefined while any fault is active. */
  #calmSinceMs: number | undefined = 0;

  constructor(world: World, faults: readonly Fault[]) {
    this.#world = world;
    this.#faults = faults;
    this.#admin = new Admin(world);
    this.#begins = {
      ...machineFaults(world),
      ...engineFaults(world),
      ...diskFaults(world),
      ...slowMachines(world),
      ...brokenMachines(world),
      ...managerFaults(world, this.#admin),
      ...membershipFaults({ world, admin: this.#admin, owner: new Owner(world) }, this.#rejoining),
      drain: (node, random) => this.#drain(node, random),
      intruder: (node, random) => {
        world.spawn('intruder', () => intrude(world, random));
        world.spawn('clone', () => bootClone(world, node, random.fork('clone')));
        return noEnd;
      },
    };
  }

  /** Virtual milliseconds since the last fault ended. */
  get calmMs(): number {
    return this.#calmSinceMs === undefined ? 0 : this.#world.clock.nowMs() - this.#calmSinceMs;
  }

  /** The faults whose steps go on after `heal`. The cluster can look settled between two steps. */
  get unfinished(): readonly string[] {
    return [...this.#rejoining].map(({ name }) => `${name} has not finished joining again`);
  }

  /** Injects each planned fault at its time after `startMs`, and stops at `untilMs`. */
  async run(startMs: number, untilMs: number): Promise<void> {
    const { clock } = this.#world;
    for (const fault of this.#faults) {
      const waitMs = startMs + fault.atMs - clock.nowMs();
      if (waitMs > 0) await this.#world.sleep(waitMs);
      if (this.#isOver || clock.nowMs() >= untilMs) return;
      this.inject(fault);
    }
  }

  /** Injects a fault now, unless the faults have been healed. */
  inject(fault: Omit<Fault, 'atMs'>): void {
    const { nodes } = this.#world;
    const at = nodes[fault.node % nodes.length];
    const node = isOfManager(fault.kind) ? this.#aManager(fault.node) : at;
    if (node !== undefined && !this.#isOver) this.#begin(node, fault);
  }

  /** The faults that have been active at any time since then. */
  faultsSince(sinceMs: number): readonly StruckFault[] {
    return this.#struck.filter(({ endedMs }) => endedMs >= sinceMs);
  }

  /** Heals all faults, and restarts every machine and daemon that is down. Slowness without an end stays, unless `isTotal`. */
  heal({ isTotal = false } = {}): void {
    this.#isOver = true;
    for (const end of this.#ends) if (isTotal || !this.#lasting.has(end)) end();
    for (const node of this.#world.nodes) {
      node.killAt = undefined;
      node.engine.setFaults({ refusedCalls: 0, lostAnswers: 0 });
      node.link.rates = { delayMs: Math.min(this.#world.options.linkMs, calmLinkMs), breaks: 0 };
      node.link.heal();
      if (!node.isOn) this.#world.spawn('power', () => this.#world.restorePower(node));
      else this.#world.ensureUp(node);
    }
    this.#world.ways.freed();
    this.#world.peers.calm(calmLinkMs);
    if (this.#ends.size === 0) this.#calmSinceMs = this.#world.clock.nowMs();
  }

  /** Injects a fault that a client aims at `node`, unless the faults have been healed. */
  strike(node: SimNode, fault: Pick<Fault, 'id' | 'kind' | 'lastsMs'>): void {
    if (!this.#isOver) this.#begin(node, { ...fault, pick: fault.lastsMs });
  }

  #begin(node: SimNode, { id, kind, lastsMs, pick }: Omit<Fault, 'atMs' | 'node'>): void {
    const { trace, clock } = this.#world;
    const reach = watchReach(this.#world, node, kind);
    const end = this.#begins[kind](node, seededRandom(pick));
    if (end === undefined) return;
    this.#world.seen.add(`fault ${kind}`);
    this.#world.count(`fault ${kind}`);
    trace.add(node.name, `fault ${id} ${kind}`);
    const struck = { kind, ...reach(), beganMs: clock.nowMs(), endedMs: Infinity };
    this.#struck.push(struck);
    const once = (): void => {
      if (!this.#ends.delete(once)) return;
      struck.endedMs = clock.nowMs();
      trace.add(node.name, `fault ${id} ${kind} ends`);
      end();
      if (this.#ends.size === 0) this.#calmSinceMs = this.#world.clock.nowMs();
    };
    this.#ends.add(once);
    this.#calmSinceMs = undefined;
    if (lastsMs === Infinity) return void this.#lasting.add(once);
    this.#world.spawn('fault', async () => {
      await this.#world.sleep(lastsMs);
      once();
    });
  }

  /**
   * Picks the manager that a fault hits: the leader two times out of three, otherwise any manager.
   */
  #aManager(number: number): SimNode | undefined {
    const world = this.#world;
    const managers = world.nodes.filter((node) => world.isManager(node));
    const one = managers[number % managers.length];
    return number % 3 === 0 ? one : (world.leader ?? one);
  }

  /**
   * Drains or pauses a node. Some nodes stay that way, but never the first, so that tasks can
   * always be placed in the end.
   */
  #drain(node: SimNode, random: Random): End {
    const availability = oneOf(random, ['drain', 'drain', 'pause'] as const);
    this.#world.spawn('drain', async () => {
      await this.#admin.change(node, { Availability: availability });
    });
    const staysSo = node.index > 0 && random.below(4) === 0;
    return () => {
      if (staysSo) return;
      this.#world.spawn('activate', async () => {
        await this.#admin.insist(node, { Availability: 'active' });
        if (!this.#isOver) await this.#admin.rebalance();
      });
    };
  }
}

const managerKinds: ReadonlySet<FaultKind> = new Set([
  'managerKill',
  'managerPowerCut',
  'managerPause',
  'mainStall',
  'consensusStall',
  'gracefulStop',
  'logLost',
  'peerCut',
  'demote',
  'managerLeaves',
  'managerReplaced',
]);

function isOfManager(kind: FaultKind): boolean {
  return managerKinds.has(kind);
}

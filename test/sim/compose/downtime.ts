import { checkedProblems } from '../../walk/advice.ts';
import type { Page, WalkCluster } from '../../walk/cluster.ts';
import type { Command } from '../../walk/commands.ts';
import { isExcused } from '../../walk/excuses.ts';
import { disabling, has, hindersManagers, isOn, type StruckFault } from '../../walk/faults.ts';
import type { User } from '../../walk/user.ts';
import type { World } from '../world.ts';
import type { Process } from './programs.ts';
import type { Replicas } from './replicas.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { isStranded } from '../../../manager/volumes/rules/holds.ts';
import { activeOperation } from '../../../manager/volumes/rules/changes.ts';

/** How long visitors may fail for each cause. The site's own start comes on top, and slow machines stretch the bound. */
const boundsMs = {
  /** From the fault's start. */
  'a fault at a replica that another node can run': 45_000,
  /** From the fault's start. */
  'a container that ended': 30_000,
  /** From the last pause. */
  'a pause': 15_000,
  /** These count from the fault's end. */
  'a fault at the data, or without a spare node': 45_000,
  'a fault of the managers': 45_000,
  'a fault at the node of the visit': 20_000,
  /** These count from the end of the last replica. */
  'a stop that was asked for': 45_000,
  'a stop-first update': 30_000,
  /** From its first start: 90 s to judge it, and the rollback. */
  'a bad version': 150_000,
  /** The release's timeout, and the rollback. The version may be migrating, or a machine may be at fault. */
  'a bad version whose outage is said': 660_000,
};

/** A cause that the simulator knows, with the time from which its bound counts. */
interface Cause {
  readonly name: keyof typeof boundsMs;
  readonly fromMs: number;
  /** The kind of fault, the defect or the verb. */
  readonly what: string;
}

export interface Visit {
  readonly stack: string;
  readonly node: string;
  readonly beganMs: number;
  readonly page: Page | undefined;
}

/** The commands that say that tasks stop. */
const stopping =
  /^(?:compose (?:re)?start|node drain|volume (?:move|restore|backup|adopt|recover)|stack rollback \S+ --data)/;
/** A replica leaves the load balancing up to this long before its stop. */
const drainMs = 10_000;
/** A second node has a stack's images this long after a command. */
const sparePullMs = 25_000;
const releaseTimeoutMs = 600_000;
const noticeMs = 30_000;
const recoveryMs = 240_000;
/** No bound is longer. */
const memoryMs = 1_200_000;

/** Checks invariant C14: each failed visit is charged to a cause, and no cause exceeds its bound. */
export class Downtime {
  readonly #world: World;
  readonly #cluster: WalkCluster;
  readonly #user: User;
  readonly #replicas: Replicas;
  /** The stacks whose last visit has failed. */
  readonly #outages = new Map<string, { sinceMs: number; lastMs: number; cause?: Cause }>();
  readonly #reported = new WeakMap<object, string>();
  readonly #said = new WeakSet<Command>();
  /** The stacks that a fault has hit before they had a spare image. */
  readonly #withoutCopy = new WeakMap<StruckFault, readonly string[]>();

  constructor(world: World, cluster: WalkCluster, user: User, replicas: Replicas) {
    this.#world = world;
    this.#cluster = cluster;
    this.#user = user;
    this.#replicas = replicas;
  }

  async note(visit: Visit): Promise<void> {
    const { stack, beganMs, page } = visit;
    if (page?.status === 200) {
      this.#replicas.noteServed(stack);
      return void this.#outages.delete(stack);
    }
    const nowMs = this.#world.clock.nowMs();
    const outage = this.#outages.get(stack) ?? { sinceMs: beganMs, lastMs: beganMs - 1000 };
    const seconds = Math.round((nowMs - outage.lastMs) / 1000);
    this.#outages.set(stack, Object.assign(outage, { lastMs: nowMs }));
    if (this.#isUsersOwn(visit)) return void this.#outages.delete(stack);
    if (nowMs - outage.sinceMs > noticeMs) await this.#readNotice(stack);
    const covers = (one: Cause) => beganMs <= this.#endOf(one, stack);
    const spent = outage.cause;
    const said = spent?.name === 'a bad version whose outage is said' ? [spent] : [];
    let cause = [...this.#causesOf(visit), ...said].find(covers);
    if (cause === undefined) {
      await this.#world.sleep(drainMs);
      cause = this.#ofStops(stack, 'web').find(covers);
    }
    this.#world.count(`downtime ${cause?.name ?? 'beyond a bound'}`, seconds);
    // A fault at one visitor's node does not explain the whole outage.
    if (cause?.name === 'a fault at the node of the visit') outage.cause ??= cause;
    else outage.cause = cause ?? outage.cause;
    if (cause !== undefined) return;
    const last = spent ? `${spent.name}: ${spent.what}` : 'no cause';
    const name = this.#outlasts(spent) ? `${last}, long after its end` : last;
    if (this.#reported.get(outage) === name) return;
    this.#reported.set(outage, name);
    const answer = page === undefined ? 'no answer' : `${page.status} ${page.body.trim()}`;
    const detail = `${stack} has failed for ${Math.round((nowMs - outage.sinceMs) / 1000)} s, last on ${visit.node} with ${answer}`;
    this.#cluster.fail('C14', name, detail);
  }

  /** The deploy of a bad version must name the way back. Without its client, `status` must. */
  async #readNotice(stack: string): Promise<void> {
    const command = this.#user.commands.findLast((one) => one.stack === stack && one.defect);
    if (command?.overMs !== Infinity || this.#said.has(command)) return;
    const problems = command.outcome ? await checkedProblems(this.#cluster) : [];
    const texts = [command.text, ...(problems ?? []).map(({ Remedy }) => Remedy)];
    if (texts.join().includes(`go back now, run "shoal stack rollback ${stack}"`))
      this.#said.add(command);
  }

  /** Even a known failure must end with its fault, or at the timeout of its release. */
  #outlasts(cause: Cause | undefined): boolean {
    const sinceMs = this.#world.clock.nowMs() - recoveryMs;
    if (cause === undefined || this.#cluster.faultsSince(sinceMs).length > 0) return false;
    return cause.fromMs + (cause.name === 'a bad version' ? releaseTimeoutMs : 0) < sinceMs;
  }

  /** Only the user's next command can end these outages. */
  #isUsersOwn({ stack, page }: Visit): boolean {
    const isWanted = this.#user.clients.get(stack)?.isExpected('web') === true;
    const isKept = page?.body === 'defect' && this.#user.withBadVersion.has(stack);
    const hasFailedMove = this.#world.manager?.view
      .rows(Table.volumes)
      .some(
        (row) =>
          row.id.startsWith(`${stack}_`) &&
          (isStranded(row) || activeOperation(row)?.failedNodeIds[0]),
      );
    const { isNoisy } = this.#cluster;
    return isExcused(this.#cluster, 'C14', {
      isWanted,
      isKept,
      isNoisy,
      hasFailedMove,
      page: page?.body,
    });
  }

  #endOf({ name, fromMs }: Cause, stack: string): number {
    const { engineCallMs, linkBreaks, refusedCalls, lostAnswers } = this.#world.options;
    const isSlow = this.#cluster.faultsSince(fromMs).some((one) => has(one, 'slow'));
    const isNoisy = engineCallMs >= 1000 || linkBreaks + refusedCalls + lostAnswers >= 0.02;
    const addedMs = (isSlow ? 120_000 : 0) + (isNoisy ? 30_000 : 0);
    // The rollback starts the site a second time.
    const starts = name.startsWith('a bad version') ? 2 : 1;
    return fromMs + boundsMs[name] + addedMs + starts * this.#replicas.startMsOf(stack, fromMs);
  }

  #causesOf(visit: Visit): readonly Cause[] {
    const roles = visit.page?.body === 'no database' ? (['db'] as const) : (['web', 'db'] as const);
    const faults = this.#cluster.faultsSince(visit.beganMs - memoryMs);
    return [
      ...this.#ofBadVersions(visit.stack),
      ...roles.flatMap((role) => this.#ofStops(visit.stack, role)),
      ...faults.flatMap((fault) => roles.flatMap((role) => this.#ofFault(fault, visit, role))),
    ];
  }

  /** A version that never gets ready harms no visitor, unless the old one had to stop first or was lost. */
  #ofBadVersions(stack: string): readonly Cause[] {
    return this.#user.commands.flatMap((command) => {
      const { defect, beganMs } = command;
      if (defect === undefined || command.stack !== stack) return [];
      const runs = this.#replicas
        .runsOf(stack)
        .filter((run) => run.startedMs >= beganMs && run.process.defect === defect);
      // The probes of a quiet site begin once all its replicas are up.
      const first = runs.at(defect === 'errors' ? -1 : 0);
      const harms = defect === 'errors' || /down until|requests wait/.test(command.text);
      const what = defect === 'deaf' || defect === 'unhealthy' ? 'never ready' : defect;
      const fromMs = harms ? first?.startedMs : first && this.#aloneSinceMs(command);
      if (fromMs === undefined) return [];
      const mayWait = what === 'never ready' || this.#isDisturbedSince(fromMs);
      const isSaid = mayWait && this.#said.has(command);
      return {
        name: isSaid ? 'a bad version whose outage is said' : 'a bad version',
        fromMs,
        what,
      };
    });
  }

  #isDisturbedSince(fromMs: number): boolean {
    const faults = this.#cluster.faultsSince(fromMs);
    return this.#world.options.linkBreaks >= 0.02 || faults.some((one) => has(one, ...disabling));
  }

  /** The end of the faults that have left an unfinished release without its old replicas. */
  #aloneSinceMs({ stack, beganMs, overMs }: Command): number | undefined {
    const old = this.#replicas.runsOf(stack, 'web').findLast(({ process }) => process.isServing);
    if (overMs < Infinity || old === undefined || old.stoppedMs !== undefined) return undefined;
    const ends = this.#cluster
      .faultsSince(old.endedMs)
      .filter((one) => has(one, 'containers', 'crash') && isOn(one, [old.process.node.name]))
      .map(({ endedMs }) => endedMs);
    return ends.length === 0 ? undefined : Math.max(beganMs, ...ends);
  }

  #ofStops(stack: string, role: Process['role']): readonly Cause[] {
    return this.#replicas.runsOf(stack, role).flatMap(({ process, stoppedMs: fromMs }) => {
      if (fromMs === undefined) return [];
      const open = this.#user.commands.filter(
        ({ beganMs, overMs }) => beganMs <= fromMs && fromMs <= overMs,
      );
      if (open.some((one) => one.stack === stack && announces(one, process)))
        return { name: 'a stop-first update', fromMs, what: role };
      const what =
        open.map(({ words }) => stopping.exec(words.join(' '))?.[0]).find(Boolean) ??
        this.#user.standingOrder(role, process.node.name, fromMs);
      return what === undefined ? [] : { name: 'a stop that was asked for', fromMs, what };
    });
  }

  #ofFault(fault: StruckFault, visit: Visit, role: Process['role']): readonly Cause[] {
    const { stack, node } = visit;
    const { kind, beganMs, endedMs } = fault;
    const lacksRegistry = this.#cluster.faultsSince(beganMs).some((one) => has(one, 'registry'));
    const what = lacksRegistry && has(fault, 'silence') ? 'no registry' : kind;
    const replicas = this.#replicas;
    const isHit = isOn(fault, replicas.nodesOf(stack, role, beganMs));
    const isChanging = replicas.isChanging(stack, role, beganMs);
    const causes: Cause[] = [];
    if (replicas.servicesOf(stack, role).some((name) => fault.services?.includes(name)))
      causes.push(
        kind === 'startRefused' && replicas.hasLayerData(stack, role, beganMs)
          ? { name: 'a fault at the data, or without a spare node', fromMs: endedMs, what }
          : { name: 'a container that ended', fromMs: beganMs, what },
      );
    if (isHit && has(fault, 'freeze'))
      causes.push({ name: 'a pause', fromMs: replicas.pausedMs(stack, visit.beganMs), what });
    if (isHit && has(fault, ...disabling))
      causes.push(
        replicas.isTied(stack, role) || !this.#hasSpareNode(fault, stack)
          ? { name: 'a fault at the data, or without a spare node', fromMs: endedMs, what }
          : { name: 'a fault at a replica that another node can run', fromMs: beganMs, what },
      );
    if (
      !isHit &&
      this.#user.drained &&
      has(fault, ...disabling) &&
      !this.#hasSpareNode(fault, stack)
    )
      causes.push({ name: 'a fault at the data, or without a spare node', fromMs: endedMs, what });
    if (isChanging && hindersManagers(fault))
      causes.push({ name: 'a fault of the managers', fromMs: this.#leaderlessUntil(fault), what });
    if (isOn(fault, [node]) && (has(fault, 'proxy') || (isChanging && has(fault, ...disabling))))
      causes.push({ name: 'a fault at the node of the visit', fromMs: endedMs, what });
    return causes;
  }

  #hasSpareNode(fault: StruckFault, stack: string): boolean {
    const faults = this.#cluster.faultsSince(fault.beganMs).filter((one) => has(one, ...disabling));
    const spares = this.#cluster.nodeNames.filter(
      (node) => node !== this.#user.drained && !faults.some((one) => isOn(one, [node])),
    );
    return spares.length > 0 && !this.#hadNoTimeToPull(fault, stack, spares);
  }

  /** True if the spare nodes lack the site's image, and a command or another fault came too close to the registry's fault for a copy. */
  #hadNoTimeToPull(fault: StruckFault, stack: string, spares: readonly string[]): boolean {
    const outage = this.#cluster.faultsSince(fault.beganMs).find((one) => has(one, 'registry'));
    if (outage === undefined) return false;
    if (this.#withoutCopy.get(fault)?.includes(stack)) return true;
    const image = this.#replicas.runsOf(stack, 'web').at(-1)?.process.container.body.Image ?? '';
    if (
      this.#world.nodes.some(({ name, engine }) => spares.includes(name) && engine.imageId(image))
    )
      return false;
    const sinceMs = Math.min(outage.beganMs, fault.beganMs);
    const wasBusy =
      this.#user.commands.some(
        ({ beganMs, overMs }) => beganMs <= fault.beganMs && overMs > sinceMs - sparePullMs,
      ) ||
      this.#cluster
        .faultsSince(sinceMs - recoveryMs)
        .some((one) => one !== fault && one !== outage);
    if (wasBusy) this.#withoutCopy.set(fault, [...(this.#withoutCopy.get(fault) ?? []), stack]);
    return wasBusy;
  }

  /** Two of three managers elect a leader without the third. */
  #leaderlessUntil(fault: StruckFault): number {
    const faults = this.#cluster.faultsSince(fault.beganMs).filter(hindersManagers);
    const hit = new Set(faults.flatMap(({ nodes }) => nodes));
    return 2 * hit.size < this.#world.options.managers ? fault.beganMs : fault.endedMs;
  }
}

/** True if the command's plan says that the service will be down, or removes it. */
function announces({ text }: Command, { container, stack, role }: Process): boolean {
  const name = container.name.split('.')[0].slice(stack.length + 1);
  // No plan knows that a `VOLUME` of the image will take over the data's path.
  const words = role === 'db' ? '(?:down until|volumes -|image )' : '(?:down until|requests wait)';
  return new RegExp(`^(?:\\S+ ${name} .*${words}|- ${name} )`, 'm').test(text);
}

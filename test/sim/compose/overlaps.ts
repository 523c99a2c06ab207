import { activeRelease } from '../../../manager/stacks/rules/stack.ts';
import { Table, VolumeOperationState } from '../../../proto/gen/objects.ts';
import { describeStep, type Moment, type Step } from '../../walk/plan.ts';
import { stacks } from '../../walk/project.ts';
import type { User } from '../../walk/user.ts';
import type { World } from '../world.ts';
import type { Process, Role } from './programs.ts';

const pollMs = 100;

/** Takes two steps of a walk at the same time, as two users would. */
export class Overlaps {
  readonly #world: World;
  readonly #user: User;

  constructor(world: World, user: User) {
    this.#world = world;
    this.#user = user;
  }

  async take(first: Step, second: Step): Promise<void> {
    const world = this.#world;
    const ends = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    let hasFirstEnded = false;
    const take = async (step: Step, other: Step, at: number): Promise<void> => {
      const join = (): Promise<void> => {
        hasFirstEnded ||= at === 0;
        ends[at].resolve();
        return ends[1 - at].promise;
      };
      const rival = { kind: other.action.kind, join };
      await this.#user.take({ ...this.#aimed(step), restMs: 0, rival });
      await join();
    };
    const takeSecond = async (): Promise<void> => {
      const mayCome = () => !hasFirstEnded || this.#isBusy();
      while (!this.#hasCome(second.joins) && mayCome()) await world.sleep(pollMs);
      await world.sleep(second.joins.afterMs);
      world.trace.add('user', describeStep(second));
      this.#count(first, second, mayCome());
      await take(second, first, 1);
    };
    await Promise.all([take(first, second, 0), takeSecond()]);
    // A detached one-off would spoil what the next step knows about the data.
    while (this.#running('migrate')) await world.sleep(1000);
    await world.sleep(second.restMs);
  }

  /** A drain takes the node of the database, or of the migration. */
  #aimed(step: Step): Step {
    const { action } = step;
    if (action.kind !== 'drain') return step;
    const target = (action.node % 3 === 0 && this.#running('migrate')) || this.#running('db');
    return { ...step, action: { ...action, node: target?.node.index ?? action.node } };
  }

  #count({ action: first }: Step, { action: second }: Step, isInProgress: boolean): void {
    const world = this.#world;
    world.count(`overlap ${isInProgress ? `${first.kind}, then ${second.kind}` : 'came too late'}`);
    if (this.#running('migrate')) world.seen.add('a command met a migration');
    if (this.#operations().length > 0) world.seen.add('a command met a volume operation');
  }

  #hasCome({ phase }: Moment): boolean {
    if (phase === 'stop')
      return this.#operations().includes(VolumeOperationState.operationStopping);
    return phase === 'start' || this.#operations().length > 0 || !!this.#running('migrate');
  }

  #isBusy(): boolean {
    const stack = this.#world.manager?.view.row(Table.stacks, stacks.production);
    return !!activeRelease(stack) || this.#operations().length > 0;
  }

  /** The states of the volume operations in progress. */
  #operations(): readonly VolumeOperationState[] {
    return (this.#world.manager?.view.rows(Table.volumes) ?? []).flatMap(({ operation }) =>
      operation && !operation.endedAtMs ? operation.state : [],
    );
  }

  #running(role: Role): Process | undefined {
    return this.#world.programs.running.find(
      (one) => one.stack === stacks.production && one.role === role,
    );
  }
}

import { failureAdvice } from '../../../manager/stacks/checkpoints/rules/advice.ts';
import { activeRelease, partsOf } from '../../../manager/stacks/rules/stack.ts';
import type { StoreEvent } from '../../../manager/store/events.ts';
import type { StackRow } from '../../../manager/store/tables/stacks.ts';
import type { StoreView } from '../../../manager/store/view.ts';
import { PartAction, Table, type Release } from '../../../proto/gen/objects.ts';
import { UpdateOrder } from '../../../proto/gen/specs.ts';
import type { Outcome, Receipt, WalkCluster } from '../../walk/cluster.ts';
import type { Command } from '../../walk/commands.ts';
import { codeOf } from '../../walk/failure-codes.ts';
import type { Action } from '../../walk/plan.ts';
import { stacks } from '../../walk/project.ts';
import type { Manner, User } from '../../walk/user.ts';
import { judgeVerdict, specsOf, verdictOf } from '../../walk/verdicts.ts';
import type { World } from '../world.ts';

const { production, preview } = stacks;
const defects = { web: 'crashes', migrate: 'badMigration' } as const;

/** Takes a walk's steps that concern image updates. The other checks see a schedule's release as one more command. */
export class Updates {
  readonly #world: World;
  readonly #cluster: WalkCluster;
  readonly #user: User;
  /** The scheduled releases in progress, by their id, each with the rows at its start. */
  readonly #open = new Map<string, { command: Command; before: Receipt | undefined }>();

  constructor(world: World, cluster: WalkCluster, user: User) {
    this.#world = world;
    this.#cluster = cluster;
    this.#user = user;
  }

  async act(action: Action, manner: Manner): Promise<void> {
    const user = this.#user;
    if (action.kind === 'publish') {
      const tags = {
        web: user.project.web.image,
        migrate: 'migrate:1',
        db: user.project.db?.image,
      };
      for (const role of action.roles.filter((one) => tags[one]))
        this.#world.registry.publish(
          tags[role],
          action.isBad && role === action.roles[0] ? defects[role] : undefined,
        );
    } else if (action.kind === 'setUpdates') {
      user.updates = action.setting;
      await user.deploy({ stack: production, flags: [] }, manner);
      if (action.hasStaging) await user.deploy({ stack: preview, flags: [] }, manner);
    } else if (action.kind === 'outdated') {
      await this.#withBadImages(() => user.run(['outdated'], manner));
      if (action.until) await this.#awaitSchedule(action.until);
    } else await this.#update(manner);
  }

  note(event: StoreEvent): void {
    if (event.table === Table.services && event.after) {
      const { name, task } = event.after.current.spec;
      const defect = this.#world.registry.defectOf(task.container.image);
      for (const one of defect ? this.#user.commands : [])
        if (
          one.overMs === Infinity &&
          one.words[1] === 'update' &&
          name.startsWith(`${one.stack}_`)
        )
          one.defect = defect;
    }
    if (event.table !== Table.stacks) return;
    const was = activeRelease(event.before);
    const is = activeRelease(event.after);
    if (was?.id === is?.id) return;
    if (was?.isScheduled) this.#end(event.after ?? event.before, was);
    if (is?.isScheduled) this.#begin(event.key, is);
  }

  get #view(): StoreView {
    return this.#world.manager?.view ?? this.#world.leader.daemon.manager.view;
  }

  #begin(stack: string, release: Release): void {
    // A person's plan would announce these stops.
    const text = partsOf(this.#view, release)
      .filter(({ spec }) => spec.action === PartAction.partUpdate)
      .map(({ spec: { name, service } }) => {
        const stopsFirst = service.update?.order === UpdateOrder.stopFirst;
        return `~ ${name} image ${stopsFirst ? 'down until' : ''}\n`;
      })
      .join('');
    const times = { beganMs: this.#cluster.nowMs(), overMs: Infinity };
    const command = {
      words: ['scheduled', 'update'],
      stack,
      defect: undefined,
      ...times,
      text,
      isDeclined: false,
      outcome: { code: undefined, text },
    };
    // The last command stays the user's own.
    this.#user.commands.splice(-1, 0, command);
    this.#open.set(release.id, { command, before: this.#world.programs.dataOf(stack) });
    this.#world.trace.add('user', `a schedule starts release ${release.number} of ${stack}`);
  }

  #end(row: StackRow, { id, number }: Release): void {
    const { command, before } = this.#open.get(id);
    this.#open.delete(id);
    command.overMs = this.#cluster.nowMs();
    const release = row.releases.history.find((one) => one.id === id);
    if (release === undefined) return;
    const cause = release.failure?.cause;
    const verdict = `release ${number} of ${row.id} ${cause ? `failed: ${cause}` : 'succeeded'}`;
    this.#world.trace.add('user', `scheduled ${verdict}`);
    if (row.id === production)
      this.#user.instants.noteScheduled(
        number,
        before,
        `${failureAdvice(this.#view, row, release)}\n${verdict}`,
      );
    const hasYielded = cause?.includes('gave way') || codeOf(cause) === 'cancelled';
    this.#cluster.reached(
      `a scheduled update ${hasYielded ? 'gave way' : cause ? 'failed' : 'succeeded'}`,
    );
    if (cause && !hasYielded)
      this.#world.spawn('a verdict', () => this.#judgeFailure(command, verdict));
  }

  async #update(manner: Manner): Promise<void> {
    const user = this.#user;
    const outcome = await this.#withBadImages(() =>
      user.run(['stack', 'update', production], manner),
    );
    if (outcome.code !== 0)
      return await this.#judgeFailure(user.commands.at(-1), verdictOf(outcome));
    const specs = (await specsOf(this.#cluster, production)) ?? '';
    for (const [image, tag] of specs.matchAll(/\b((?:site|postgres|store):\w+)@sha256:\w+/g))
      if (!image.endsWith(this.#world.registry.find(tag).digest))
        this.#cluster.fail('C16', 'an update left an old image', image);
    if (verdictOf(outcome)) this.#cluster.reached('an update by hand succeeded');
  }

  async #judgeFailure({ stack, defect, beganMs }: Command, verdict: string): Promise<void> {
    const { project, clients, withBadVersion } = this.#user;
    if (withBadVersion.has(stack)) return;
    const deploy = { stack, project, defect, beganMs, specs: undefined, hasWarned: false };
    await judgeVerdict(this.#cluster, clients.get(stack), deploy, verdict);
  }

  /** A stopped site gets no bad image, because no verdict could reject it. */
  async #withBadImages(command: () => Promise<Outcome>): Promise<Outcome> {
    const { registry } = this.#world;
    registry.servesBadImages = this.#user.clients.get(production)?.isExpected('web') === true;
    return await command().finally(() => (registry.servesBadImages = false));
  }

  /** Aims the next step at one moment of the schedule's release, if that comes soon. */
  async #awaitSchedule(until: 'lock' | 'start' | 'end'): Promise<void> {
    const world = this.#world;
    const isLocked = () => world.manager?.view.row(Table.stacks, production)?.releases.lock;
    const hasCome = () => this.#open.size > 0 || (until === 'lock' && isLocked());
    for (let left = 1000; left > 0 && !hasCome(); left -= 1) await world.sleep(20);
    if (until !== 'end') return;
    for (let left = 200; left > 0 && hasCome(); left -= 1) await world.sleep(1000);
  }
}

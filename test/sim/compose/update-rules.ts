import { imageOf } from '../../../manager/images/rules/image-fetch.ts';
import { activeRelease, stackOf } from '../../../manager/stacks/rules/stack.ts';
import type { ServiceEvent, StoreEvent } from '../../../manager/store/events.ts';
import { CheckpointState, Table, type Release } from '../../../proto/gen/objects.ts';
import type { Command } from '../../walk/commands.ts';
import { aftermathMs } from '../../walk/excuses.ts';
import { stacks } from '../../walk/project.ts';
import type { User } from '../../walk/user.ts';
import type { World } from '../world.ts';

const busy =
  /^.*(?:release \d+ .*is in progress|another request is changing|has changed since the plan).*/m;

/** Checks invariant C16: the safety rules of image updates. */
export class UpdateRules {
  readonly #world: World;
  readonly #user: User;
  /** The release in progress, by stack. */
  readonly #active = new Map<string, Release | undefined>();
  /** By stack: each service's name with each image that it has had. */
  readonly #written = new Map<string, Set<string>>();
  /** The tags that the leader looks up in order to pin them. */
  readonly #unpinned = new Set<string>();

  constructor(world: World, user: User) {
    this.#world = world;
    this.#user = user;
    world.registry.askedInBackground = (reference) => this.#checkLookup(reference);
  }

  note(event: StoreEvent): void {
    if (event.table === Table.services) this.#checkWrite(event);
    if (event.table !== Table.stacks) return;
    const stack = event.key;
    const release = activeRelease(event.after);
    if (event.after === undefined) this.#written.delete(stack);
    const mentioned = event.after?.tags?.mentions.map(({ newer }) => newer) ?? [];
    if (mentioned.length > 0) this.#world.seen.add('a schedule mentioned a newer tag');
    if (new Set(mentioned).size < mentioned.length) this.#fail('a repeated tag', mentioned.join());
    if (release?.isScheduled && release.id !== this.#active.get(stack)?.id) {
      const detail = `release ${release.number} of ${stack}`;
      if (this.#active.values().some((one) => one?.isScheduled))
        this.#fail('two scheduled releases', detail);
      if (!this.#mayHave(stack, /^apply/, this.#world.clock.nowMs()))
        this.#fail('a release without the key', detail);
    }
    this.#active.set(stack, release);
  }

  /** Only a command whose end the user had not seen may be in the way of a deploy. */
  checkCommand({ words, stack, beganMs, outcome }: Command): void {
    if (words[0] !== 'deploy' || !this.#mayHave(stack, /^apply/, beganMs)) return;
    if (outcome.text.includes('a scheduled update'))
      this.#world.seen.add('a deploy waited for a schedule');
    const [refusal] = (outcome.code === 1 && busy.exec(outcome.text)) || [];
    const hasRival = this.#user.commands.some(
      (one) =>
        one.words[0] !== 'scheduled' &&
        one.outcome !== outcome &&
        one.overMs > beganMs - aftermathMs &&
        ((one.outcome?.code ?? 1) === 1 || one.endedMs > beganMs),
    );
    if (refusal && !hasRival) this.#fail('a refused deploy', refusal);
  }

  #checkWrite({ before, after }: ServiceEvent): void {
    if (after === undefined || before?.current.version === after.current.version) return;
    const { spec } = after.current;
    const stack = stackOf(spec);
    const image = imageOf(spec);
    const [tag, digest] = image.split('@');
    const [oldTag, oldDigest] = before ? imageOf(before.current.spec).split('@') : [];
    const written = this.#written.get(stack) ?? new Set();
    const entry = `${spec.name} ${image}`;
    const isRepeated = written.has(entry) && digest !== oldDigest;
    this.#written.set(stack, written.add(entry));
    if (digest === undefined) this.#unpinned.add(tag);
    const release = this.#active.get(stack);
    if (release === undefined || release.failure || release.rollbackTo > 0) return;
    const detail = `release ${release.number} writes ${entry}`;
    // A person's release plans no checkpoint if the stack has no data.
    if (
      spec.name.endsWith('_migrate') &&
      (release.isScheduled || release.checkpoint?.sourceStack === '') &&
      release.checkpoint?.state !== CheckpointState.checkpointKept
    )
      this.#fail('a job without a checkpoint', detail);
    if (release.isScheduled) {
      if (isRepeated) this.#fail('a repeated image', detail);
      if (before && tag !== oldTag) this.#fail('another tag', detail);
    } else if (
      !release.isUpdate &&
      tag === oldTag &&
      oldDigest &&
      digest !== oldDigest &&
      this.#world.registry.find(tag)
    )
      this.#fail('a deploy changed an image', detail);
  }

  #checkLookup(reference: string): void {
    const sinceMs = this.#world.clock.nowMs() - aftermathMs;
    if (this.#unpinned.has(reference.split('@')[0])) return;
    if (Object.values(stacks).some((stack) => this.#mayHave(stack, /./, sinceMs)))
      this.#world.seen.add('a schedule looked up a tag');
    else this.#fail('a lookup without the key', reference);
  }

  /** True if the stack may have had such a value of `x-shoal.updates` since then. A deploy that fails may still store its value. */
  #mayHave(stack: string, setting: RegExp, sinceMs: number): boolean {
    const deploys = this.#user.commands.filter(
      (one) => one.stack === stack && one.words[0] === 'deploy',
    );
    const last = deploys.findLastIndex(
      ({ outcome, overMs }) => outcome?.code === 0 && overMs <= sinceMs,
    );
    return deploys.slice(Math.max(0, last)).some(({ updates = '' }) => setting.test(updates));
  }

  #fail(cause: string, detail: string): void {
    this.#world.fail('C16', `${cause}: ${detail}`, cause);
  }
}

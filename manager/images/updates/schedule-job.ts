import type { Log } from '../../../common/ports/log.ts';
import type { Calendar } from '../../../common/pure/time/calendar.ts';
import { tagFixesMajor } from '../../../common/pure/volumes/database-versions.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import type { NodeId } from '../../../common/pure/ids.ts';
import { invariant } from '../../../common/pure/invariant.ts';
import { dayMs, isWindowOpen } from '../../../common/pure/images/update-schedule.ts';
import { errorOf } from '../../../common/run/failures.ts';
import { newRegistryImage } from '../../../proto/gen/images.ts';
import {
  Table,
  type SeenImage,
  type StackMemory,
  type TagCheck,
} from '../../../proto/gen/objects.ts';
import type { Problem } from '../../../proto/http/problems.ts';
import type { ClusterApi } from '../../../proto/ports/cluster-api.ts';
import type { ReleaseAuthor } from '../../../proto/ports/stack-api.ts';
import { imageOriginsClient } from '../../../proto/rpc/images.ts';
import { deadlines } from '../../deadlines.ts';
import { catchUp, wakeOn } from '../../leader/jobs.ts';
import { LeaderWriter, type LeaderJobParts } from '../../leader/leader-writer.ts';
import { activeRelease } from '../../stacks/rules/stack.ts';
import {
  checksDraft,
  dueImage,
  failedLookup,
  foundLookup,
  isTried,
  laterImages,
  lookupsDraft,
  mentionsDraft,
  nextLookupMs,
  reasonLengthMax,
  triedText,
  unmentionedTags,
} from './rules/checks.ts';
import { decideSchedule, whyDataAtRisk, whyManual } from './rules/obstacles.ts';
import { watchedGroups, type TagGroup } from './rules/tags.ts';
import { fetchRequestOf } from '../rules/image-fetch.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import { authorizeRemoval, authorizeSpec } from '../../access/roles/operator-services.ts';
import { stalePlan } from '../../stacks/release/staging.ts';
import { tokenView } from '../../access/tokens/api-token.ts';
import { compareBuilds, whyOneWay } from './compare-images.ts';
import { findNewerTags } from './list-tags.ts';
import type { Move } from './plan-update.ts';
import type { UpdateControl } from './update-control.ts';
import type { NodeChannels } from '../../leader/node-step.ts';

/** The pause between two passes, and the longest one while any stack has a schedule. */
const pauseMs = { min: 2000, max: 60_000 };
/** A release that has failed, or a plan that was refused, is tried again in the next day's window. */
const retryMs = 72_000_000;

const busyText =
  'a release, a start or maintenance has lasted through its window: see "shoal status"';

interface DueMove extends Move {
  /** Its window is about to close, or has been open for a day. */
  readonly isLate: boolean;
}

interface SchedulerParts extends LeaderJobParts, NodeChannels {
  readonly nodeId: NodeId;
  readonly calendar: Calendar;
  readonly log: Log;
  readonly api: ClusterApi & { readonly updates: UpdateControl };
  readonly problems: () => Promise<readonly Problem[]>;
}

/** The leader's job for `x-shoal.updates`. Each pass starts from the store, so a new leader repeats no release and no notification. */
export class UpdateScheduler {
  readonly #parts: SchedulerParts;
  readonly #writer: LeaderWriter;
  /** The moves that were refused, by the stack's memory, so that a deploy ends the wait. */
  readonly #refused = new WeakMap<StackMemory, Map<string, { digest: string; untilMs: number }>>();

  constructor(parts: SchedulerParts, term: number) {
    this.#parts = parts;
    this.#writer = new LeaderWriter(parts, term, 'schedule');
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, subscribe, proposer } = this.#parts;
    using wakeup = wakeOn(subscribe, [Table.stacks]);
    while (!signal.aborted) {
      while (!proposer.view.rows(Table.stacks).some(({ memory }) => memory.updates?.schedules.size))
        await wakeup.next(signal);
      await clock.sleep(pauseMs.min, signal);
      await catchUp(this.#parts, signal);
      await this.pass(signal);
      await wakeup.waitUpTo({ clock, durationMs: pauseMs.max, signal });
    }
  }

  /** Makes the lookups and notices that are due, and starts at most one release. */
  async pass(signal: AbortSignal): Promise<void> {
    const { view } = this.#parts.proposer;
    const keyOf = ({ tag, spec }: TagGroup): string =>
      `${tag} ${fetchRequestOf(view, spec).registryAuth}`;
    for (const groups of Map.groupBy(watchedGroups(view), keyOf).values())
      await this.#guarded(this.#lookUp(groups, signal), signal);
    for (const group of watchedGroups(view)) {
      const image = laterImages(group).at(-1);
      if (image?.changedAtMs === 0 && (group.schedule.mode === 'notify' || image.obstacle !== ''))
        await this.#guarded(this.#announce({ group, ...image }, image.obstacle, signal), signal);
      if (unmentionedTags(view, group).length > 0)
        await this.#guarded(
          this.#writer.write((now) => mentionsDraft(now, group, this.#writer.nowMs), signal),
          signal,
        );
    }
    for (const name of new Set(this.#dueMoves().map(({ group }) => group.stack)))
      await this.#guarded(this.#apply(name, signal), signal);
  }

  /** One stack's failure must not stop the others, nor the manager. The next pass tries again. */
  async #guarded(work: Promise<void>, signal: AbortSignal): Promise<void> {
    const error = await errorOf(work, signal);
    if (error) this.#parts.log.at('warn', 'cannot run an update schedule; retrying', { error });
  }

  /** A check that throws must not stop one leader after the other. */
  #problems(): Promise<readonly Problem[]> {
    return this.#parts.problems().catch((cause: unknown) => {
      throw new ShoalError('unavailable', 'cannot list the problems', { cause });
    });
  }

  /** One lookup serves all stacks that have the tag and the login. */
  async #lookUp(all: readonly TagGroup[], signal: AbortSignal): Promise<void> {
    const { channelTo, nodeId } = this.#parts;
    const { view } = this.#parts.proposer;
    // The images of a release in progress may not stay.
    const groups = all.filter(({ stack }) => !activeRelease(view.row(Table.stacks, stack)));
    const due = groups.find((group) => nextLookupMs(group) <= this.#writer.nowMs);
    if (due === undefined) return;
    // The digest comes second, so that it is fresh when it is stored.
    const newer = await findNewerTags({ view, channelTo, signal }, nodeId, due);
    const request = { ...fetchRequestOf(view, due.spec), image: due.tag };
    const { digest, architectures, refusal } = await imageOriginsClient(channelTo(nodeId))
      .lookUpImage(request, { signal, deadlineMs: deadlines.imagePinMs })
      .catch((error: unknown) => newRegistryImage({ refusal: failureText(error, signal) }));
    for (const group of groups) {
      const lookup = digest
        ? foundLookup(view, group, digest, architectures)
        : failedLookup(refusal);
      await this.#writer.write(
        (now) => lookupsDraft(now, group.stack, [{ group, ...lookup, newer }], this.#writer.nowMs),
        signal,
      );
    }
  }

  #dueMoves(): readonly DueMove[] {
    const { calendar } = this.#parts;
    const { view } = this.#parts.proposer;
    const { nowMs } = this.#writer;
    return watchedGroups(view).flatMap((group) => {
      const image = dueImage(view, group, nowMs);
      const stack = view.row(Table.stacks, group.stack);
      if (
        !image ||
        !stack ||
        group.schedule.mode !== 'apply' ||
        !isWindowOpen(calendar, group.schedule, nowMs)
      )
        return [];
      const last = stack.releases.history.findLast(({ isScheduled }) => isScheduled);
      if (last?.failure && last.startedAtMs >= image.sinceMs && nowMs < last.startedAtMs + retryMs)
        return [];
      const isLate =
        !isWindowOpen(calendar, group.schedule, nowMs + 3 * pauseMs.max) ||
        (nowMs > image.sinceMs + group.schedule.delayMs + dayMs &&
          group.schedule.windowMs === dayMs);
      const refused = this.#refused.get(stack.memory)?.get(group.tag);
      return refused?.digest === image.digest && nowMs < refused.untilMs
        ? []
        : { group, digest: image.digest, isLate };
    });
  }

  async #apply(name: string, signal: AbortSignal): Promise<void> {
    const { api } = this.#parts;
    const { view } = this.#parts.proposer;
    let problems = await this.#problems();
    const due = (): readonly DueMove[] =>
      this.#dueMoves().filter(({ group }) => group.stack === name);
    const stack = view.row(Table.stacks, name);
    if (!stack) return;
    const decision = decideSchedule(view, stack, problems, this.#writer.nowMs);
    if (decision.kind === 'stack-changing') return;
    const fit: Move[] = [];
    for (const move of due()) {
      if (decision.kind === 'blocked') await this.#announce(move, decision.reason, signal);
      if (decision.kind === 'wait' && move.isLate) await this.#announce(move, busyText, signal);
      if (decision.kind !== 'go') continue;
      // An obstacle of one tag holds up no other.
      const result = await this.#examine(move, signal);
      if (result === 'fit') fit.push(move);
      else if (result !== 'same-build') await this.#refuse(stack, move, result.obstacle, signal);
    }
    // A database goes alone, so that an application's bad image does not take its fix back.
    const database = fit.find(({ group }) => tagFixesMajor(group.tag));
    const moves = database ? [database] : fit;
    if (moves.length === 0) return;
    // The pulls may have taken long.
    problems = await this.#problems();
    const confirm = (): void => {
      const isDue = ({ group, digest }: Move): boolean =>
        due().some((one) => one.group.tag === group.tag && one.digest === digest);
      const row = view.row(Table.stacks, name);
      if (row?.specVersion !== stack.specVersion || !moves.every(isDue)) throw stalePlan(name);
      if (decideSchedule(view, row, problems, this.#writer.nowMs).kind !== 'go')
        throw stalePlan(name);
    };
    confirm();
    const obstacle = await api.updates.apply(this.#callerOf(stack, signal), stack, moves, confirm);
    if (obstacle !== undefined)
      for (const move of moves) await this.#refuse(stack, move, obstacle, signal);
  }

  /** Checks whether the image may be applied. With `same-build` there is no need to apply it. */
  async #examine(
    move: Move,
    signal: AbortSignal,
  ): Promise<'fit' | 'same-build' | { readonly obstacle: string }> {
    const nodes = { ...this.#parts, view: this.#parts.proposer.view, signal };
    const build =
      whyManual(nodes.view, move.group) ??
      (await compareBuilds(nodes, move).catch(
        (error: unknown) => `it cannot be pulled: ${failureText(error, signal)}`,
      ));
    if (typeof build === 'string') return { obstacle: build };
    const known = move.group.check?.images.find(({ digest }) => digest === move.digest);
    if (build.sameAs || (build.fingerprint && build.fingerprint !== known?.fingerprint))
      await this.#change(move, build, signal);
    if (build.sameAs) return 'same-build';
    if (build.fingerprint && isTried(nodes.view, move.group, build.fingerprint))
      return { obstacle: triedText };
    const replaced = move.group.members.map(({ row }) => row.id);
    const obstacle =
      whyDataAtRisk(nodes.view, move.group.stack, replaced) ?? (await whyOneWay(nodes, move));
    return obstacle === undefined ? 'fit' : { obstacle };
  }

  /** The deployer with the rights that it has now. */
  #callerOf({ memory: { updates } }: StackRow, signal: AbortSignal): ReleaseAuthor {
    const { api, proposer } = this.#parts;
    const token = proposer.view.row(Table.apiTokens, updates?.tokenId ?? '');
    invariant(token !== undefined || !updates?.tokenName, 'the token was confirmed');
    const { role = 'admin', scope } = token ? tokenView(token) : {};
    const context = {
      actor: { kind: 'controller', name: 'schedule' },
      traceId: '',
      signal,
      role,
      scope,
    } as const;
    return {
      context,
      authorizeSpec: (spec) => authorizeSpec(api, { caller: context, context }, spec),
      authorizeRemoval: (id) => authorizeRemoval(api, { caller: context, context }, id),
    };
  }

  async #refuse(
    { memory }: StackRow,
    move: Move,
    obstacle: string,
    signal: AbortSignal,
  ): Promise<void> {
    await this.#announce(move, obstacle, signal);
    const wait = { digest: move.digest, untilMs: this.#writer.nowMs + retryMs };
    this.#refused.getOrInsert(memory, new Map()).set(move.group.tag, wait);
  }

  /** An image gets one notification, also if its obstacle changes later. */
  async #announce(move: Move, text: string, signal: AbortSignal): Promise<void> {
    const known = move.group.check?.images.find(({ digest }) => digest === move.digest);
    const obstacle = text.slice(0, reasonLengthMax).toWellFormed();
    if (known?.changedAtMs && known.obstacle === obstacle) return;
    await this.#change(
      move,
      { obstacle, changedAtMs: known?.changedAtMs || this.#writer.nowMs },
      signal,
    );
  }

  #change({ group, digest }: Move, change: Partial<SeenImage>, signal: AbortSignal): Promise<void> {
    const changed = (one: SeenImage): SeenImage =>
      one.digest === digest ? { ...one, ...change } : one;
    const checkOf = ({ tag, check }: TagGroup): TagCheck | undefined =>
      tag === group.tag ? check && { ...check, images: check.images.map(changed) } : undefined;
    return this.#writer.write((view) => checksDraft(view, group.stack, checkOf), signal);
  }
}

function failureText(error: unknown, signal: AbortSignal): string {
  if (signal.aborted || !isShoalError(error)) throw error;
  return error.message;
}

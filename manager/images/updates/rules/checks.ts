// The record of what a tag has named, and what follows from it.
import { crc32 } from 'node:zlib';

import { ShoalError } from '../../../../common/pure/errors.ts';
import {
  canonicalTag,
  digestOf,
  repositoryOf,
} from '../../../../common/pure/images/image-reference.ts';
import { dayMs } from '../../../../common/pure/images/update-schedule.ts';
import {
  newSeenImage,
  newStackTags,
  newTagCheck,
  newTagMention,
  Table,
  type NewerTags,
  type SeenImage,
  type StackTags,
  type TagCheck,
  type TagMention,
} from '../../../../proto/gen/objects.ts';
import { architectureName, architectureOf } from '../../../specs/nodes/architecture.ts';
import { nodeName } from '../../../specs/nodes/names.ts';
import { imageOf } from '../../rules/image-fetch.ts';
import { pinnedImage } from '../../rules/image-pin.ts';
import type { Draft } from '../../../store/decider.ts';
import { homeOf, putOp, readOf } from '../../../store/ops.ts';
import type { NodeRow, ServiceRow } from '../../../store/rows.ts';
import type { PartRow, StackRow } from '../../../store/tables/stacks.ts';
import { isLive } from '../../../store/task-state.ts';
import type { StoreView } from '../../../store/view.ts';
import { currentRelease, servicesOfStack } from '../../../stacks/rules/stack.ts';
import { isSetByHand, tagGroups, type TagGroup, type TagMember } from './tags.ts';

/** Bounds of a stack's record. */
const waitingMax = 5;
const triedMax = 100;
const mentionsMax = 50;
export const reasonLengthMax = 250;

export const triedText = 'this image has failed or was replaced before';

/** The outcome of a lookup. Exactly one of the two is empty. */
export interface Lookup extends Readonly<Record<'digest' | 'error', string>> {
  /** Absent if the tags were not listed. The last list's result then stays. */
  readonly newer?: NewerTags | undefined;
}

/** Names the usual causes, because registries and engines word them in many ways. */
export function failedLookup(message: string): Lookup {
  const causes = [
    [/toomanyrequests|too many requests|rate limit/i, "the registry's rate limit is reached"],
    [
      /denied|unauthorized|no basic auth/i,
      'the login is missing or has expired, or the repository is gone',
    ],
    [/manifest unknown|name unknown|not found/i, 'the registry no longer has the tag'],
  ] as const;
  const cause = causes.find(([words]) => words.test(message))?.[1] ?? 'the lookup failed';
  const error = `${cause}: ${message.replaceAll(/\s+/g, ' ').trim()}`;
  return { digest: '', error: error.slice(0, reasonLengthMax).toWellFormed() };
}

/** An image must serve every node that could run the old one, or it would prevent a failover. */
export function foundLookup(
  view: StoreView,
  { members }: TagGroup,
  digest: string,
  architectures: readonly string[],
): Lookup {
  // The nodes may have built an image of that name.
  if (members.some((one) => one.digest === ''))
    return {
      digest: '',
      error: 'the running image has no digest: "shoal deploy --pull" gives it one',
    };
  const offered = architectures.map(architectureName);
  const mayRun = (node: NodeRow, { id, current }: ServiceRow): boolean =>
    view.tasksOfService(id).some((task) => task.nodeId === node.id && isLive(task)) ||
    (current.spec.task?.placement?.platforms ?? []).some(
      (one) => architectureName(one.architecture) === architectureOf(node),
    );
  const moving = members.filter((one) => one.digest !== digest && offered.length > 0);
  const unserved = view
    .nodes()
    .find(
      (node) =>
        !offered.includes(architectureOf(node)) && moving.some(({ row }) => mayRun(node, row)),
    );
  if (unserved === undefined) return { digest, error: '' };
  return {
    digest: '',
    error: `the tag has no image for ${architectureOf(unserved)}, the platform of node ${nodeName(unserved)}`,
  };
}

export function nextCheck(
  view: StoreView,
  group: TagGroup,
  { digest, error, newer = group.check?.newer }: Lookup,
  atMs: number,
): TagCheck {
  const { tag, check, members } = group;
  if (error !== '')
    return newTagCheck({
      ...check,
      tag,
      atMs,
      error,
      newer,
      failingSinceMs: check?.failingSinceMs || atMs,
    });
  const seen = (one: string): SeenImage =>
    check?.images.find((known) => known.digest === one) ??
    newSeenImage({
      digest: one,
      sinceMs: atMs,
      obstacle: one === digest && isTried(view, group, one) ? triedText : '',
    });
  const running = new Set(members.map((one) => one.digest));
  const later = laterImages(group);
  // A tag that returns to an earlier image has withdrawn those in between.
  const end = running.has(digest) ? 0 : later.findIndex((one) => one.digest === digest);
  const all = [...(end < 0 ? later : later.slice(0, end)), seen(digest)];
  const ripe = all.findLastIndex((one) => isRipe(group, one, atMs));
  const waiting = all.slice(Math.max(0, ripe), -1).slice(0, waitingMax);
  const older = [...running].filter((one) => one !== digest).map(seen);
  return newTagCheck({ tag, atMs, newer, images: [...older, ...waiting, seen(digest)] });
}

/** False if a release has brought an image that no lookup has seen. The recorded ones may then be older than it. */
export function isChecked({ check, members }: TagGroup): boolean {
  return members.every((one) => check?.images.some(({ digest }) => digest === one.digest));
}

export function hasImage({ digest }: TagMember, image: SeenImage): boolean {
  return digest === image.digest || digest === image.sameAs;
}

/** The images that some member lacks, and that would take no member back. Oldest first. */
export function laterImages(group: TagGroup): readonly SeenImage[] {
  const { members } = group;
  const images = group.check?.images ?? [];
  if (!isChecked(group)) return [];
  const running = images.findLastIndex((image) => members.some((one) => hasImage(one, image)));
  // The order of two running images is unknown, unless the tag names one of them now.
  return images
    .slice(Math.min(running + 1, images.length - 1))
    .filter((image) => !members.every((one) => hasImage(one, image)));
}

/** The image that the group's schedule is to apply in its window. */
export function dueImage(view: StoreView, group: TagGroup, nowMs: number): SeenImage | undefined {
  if (group.schedule.mode !== 'apply' || group.check?.error !== '') return undefined;
  const image = laterImages(group).findLast((one) => isRipe(group, one, nowMs));
  return image && !isTried(view, group, image.digest) ? image : undefined;
}

function isRipe({ schedule }: TagGroup, { sinceMs }: SeenImage, nowMs: number): boolean {
  return schedule.mode !== 'apply' || nowMs >= sinceMs + schedule.delayMs;
}

export function isTried(view: StoreView, { stack }: TagGroup, digest: string): boolean {
  return view.row(Table.stacks, stack)?.tags?.tried.includes(digest) === true;
}

/** Each tag has its own time of day. A lookup in the half day before it stands for that day's. */
export function nextLookupMs({ tag, check }: TagGroup): number {
  if (check === undefined) return 0;
  const offsetMs = crc32(tag) % dayMs;
  return Math.ceil((check.atMs + dayMs / 2 - offsetMs) / dayMs) * dayMs + offsetMs;
}

/** Stores lookups, except those that a release has overtaken: their image may be older than the running one. */
export function lookupsDraft(
  view: StoreView,
  stack: string,
  found: readonly (Lookup & { readonly group: TagGroup })[],
  nowMs: number,
): Draft {
  const keyOf = ({ tag, members }: TagGroup): string =>
    [tag, ...members.map(({ digest }) => digest)].join();
  return checksDraft(view, stack, (group) => {
    const lookup = found.find((one) => keyOf(one.group) === keyOf(group));
    return lookup && nextCheck(view, group, lookup, nowMs);
  });
}

/** Replaces the checks for which `change` returns one, and drops those of tags that the stack no longer has. */
export function checksDraft(
  view: StoreView,
  name: string,
  change: (group: TagGroup) => TagCheck | undefined,
): Draft {
  return tagsDraft(storedStack(view, name), {
    checks: tagGroups(view, name).flatMap((group) => change(group) ?? group.check ?? []),
  });
}

/** The group's newer tags that no schedule of its stack has mentioned, each with its repository. */
export function unmentionedTags(view: StoreView, { stack, check }: TagGroup): readonly string[] {
  const mentions = view.row(Table.stacks, stack)?.tags?.mentions ?? [];
  return (check ? newerOf(check) : []).filter(
    (one) => !mentions.some(({ newer }) => newer === one),
  );
}

/** Records those tags as mentioned. The notifiers send each new entry. */
export function mentionsDraft(view: StoreView, group: TagGroup, atMs: number): Draft {
  const stack = storedStack(view, group.stack);
  const added = unmentionedTags(view, group).map((newer) =>
    newTagMention({ tag: group.tag, newer, atMs }),
  );
  const all = [...(stack.tags?.mentions ?? []), ...added];
  // A tag that is still the newest stays, or it would be mentioned again.
  const isKept = ({ newer }: TagMention, at: number): boolean =>
    at >= all.length - mentionsMax ||
    (stack.tags?.checks ?? []).some((check) => newerOf(check).includes(newer));
  return tagsDraft(stack, { mentions: all.filter(isKept) });
}

function newerOf({ tag, newer }: TagCheck): readonly string[] {
  return [newer?.sameMajor, newer?.laterMajor].flatMap((one) =>
    one ? `${repositoryOf(tag)}:${one}` : [],
  );
}

function storedStack(view: StoreView, name: string): StackRow {
  const stack = view.row(Table.stacks, name);
  if (stack === undefined) throw new ShoalError('notFound', `stack ${name} not found`);
  return stack;
}

/** Adds to a change set that the parts have moved their tags, so that no schedule repeats or undoes that. */
export function withTried(
  view: StoreView,
  stack: StackRow,
  parts: readonly PartRow[],
  draft: Draft,
): Draft {
  const digests = parts.flatMap(({ before, spec: { service } }) => {
    if (!before || !service || service.task?.container?.pushedImage) return [];
    const old = pinnedImage(view, before);
    const next = pinnedImage(view, service);
    return old !== next && canonicalTag(old) === canonicalTag(next)
      ? [old, next].map(digestOf)
      : [];
  });
  if (digests.length === 0) return draft;
  const seen = (stack.tags?.checks ?? []).flatMap(({ images }) => images);
  const builds = seen
    .filter(({ digest }) => digests.includes(digest))
    .flatMap((one) => one.fingerprint || []);
  const tried = [...new Set([...(stack.tags?.tried ?? []), ...digests, ...builds])].filter(
    (one, at, { length }) => at >= length - triedMax || seen.some(({ digest }) => digest === one),
  );
  return joined(draft, tagsDraft(stack, { tried }));
}

/** Adds to the start of a release which images a person has set, because its parts will no longer tell. */
export function withSetByHand<Start extends Draft>(
  view: StoreView,
  stack: StackRow,
  start: Start,
): Start {
  if (currentRelease(stack) === undefined) return start;
  const setByHand = servicesOfStack(view, stack.id)
    .filter((row) => isSetByHand(view, row))
    .map(({ current }) => imageOf(current.spec));
  return setByHand.join() === (stack.tags?.setByHand.join() ?? '')
    ? start
    : joined(start, tagsDraft(stack, { setByHand }));
}

function joined<First extends Draft>(first: First, { reads, ops }: Draft): First {
  return { ...first, reads: [...first.reads, ...reads], ops: [...first.ops, ...ops] };
}

function tagsDraft({ id, tags, statusVersion }: StackRow, change: Partial<StackTags>): Draft {
  const facet = { ...homeOf.stackTags, key: id };
  const ops = [putOp(facet, { kind: 'stackTags', value: newStackTags({ ...tags, ...change }) })];
  return { reason: 'release staging', reads: [readOf(facet, statusVersion)], claims: [], ops };
}

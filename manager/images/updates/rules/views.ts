// What users are told about outdated images and a schedule's releases.
import { formatRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import {
  Table,
  CheckpointState,
  ReleaseState,
  type NewerTags,
  type Release,
  type SeenImage,
  type TagMention,
} from '../../../../proto/gen/objects.ts';
import type { ImageNotice, ServiceImage, TagNotice } from '../../../../proto/http/updates.ts';
import type { StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import { dataRollbackAdvice, failureAdvice } from '../../../stacks/checkpoints/rules/advice.ts';
import { keptReleases } from '../../../stacks/rules/stack.ts';
import { hasImage, isChecked, isTried, laterImages, triedText } from './checks.ts';
import { tagGroups, type TagGroup, type TagMember } from './tags.ts';

export function serviceImage(view: StoreView, group: TagGroup, member: TagMember): ServiceImage {
  const { stack: Stack, tag: Tag, check, setting, schedule } = group;
  const common = {
    Stack,
    Service: member.name,
    Tag,
    Running: member.digest,
    CheckedAt: check && formatRfc3339(check.atMs),
    Schedule: setting || undefined,
    NewerTags: check?.newer && newerTagsView(check.newer),
  };
  const latest = isChecked(group) ? check?.images.at(-1) : undefined;
  const error = check?.error;
  if (error || !latest)
    return {
      ...common,
      State: 'unknown',
      Reason: error || 'the tag was not looked up since its last deploy',
    };
  if (hasImage(member, latest)) return { ...common, State: 'up-to-date', Latest: latest.digest };
  const obstacle = isTried(view, group, latest.digest)
    ? triedText
    : laterImages(group).findLast((one) => one.obstacle && schedule.mode === 'apply')?.obstacle;
  const last = view.row(Table.stacks, Stack)?.releases.history.findLast((one) => one.isScheduled);
  const isRetried =
    last?.failure && last.startedAtMs >= latest.sinceMs && schedule.mode === 'apply';
  const retry = isRetried
    ? `release ${last.number} has failed; the next day's window tries again`
    : undefined;
  return { ...common, State: 'outdated', Latest: latest.digest, Reason: obstacle ?? retry };
}

function newerTagsView({ sameMajor, laterMajor, error }: NewerTags): ServiceImage['NewerTags'] {
  if (error) return { State: 'unknown', Reason: error };
  const State = sameMajor || laterMajor ? 'found' : 'none';
  return { State, SameMajor: sameMajor || undefined, LaterMajor: laterMajor || undefined };
}

export function tagNotice(Stack: string, { tag: Tag, newer: Newer }: TagMention): TagNotice {
  const Text = `${Stack} runs ${Tag}, and its registry has ${Newer}. To use that, change the tag in the Compose file, and deploy`;
  return { Stack, Tag, Newer, Text };
}

/** The command names a service, because another tag of the stack may have an image that has failed. */
export function updateCommand(view: StoreView, stack: string, tag: string): string {
  const { members = [] } = tagGroups(view, stack).find((one) => one.tag === tag) ?? {};
  const member = members.find(({ row }) => !row.job) ?? members[0];
  return `shoal stack update ${member ? `${stack} ${member.name}` : stack}`;
}

export function imageNotice(
  view: StoreView,
  Stack: string,
  Tag: string,
  { digest: Digest, obstacle }: SeenImage,
): ImageNotice {
  const held = obstacle && `. The schedule has not applied it: ${obstacle}`;
  return {
    Stack,
    Tag,
    Digest,
    Text: `${Tag} has a new image, which "${updateCommand(view, Stack, Tag)}" releases${held}`,
  };
}

/** The commands that undo a schedule's release. Empty if it has left nothing to undo. */
export function undoAdvice(view: StoreView, stack: StackRow, release: Release): string {
  const before = keptReleases(stack.releases).findLast(({ number }) => number < release.number);
  const isInPlace = before && release.state !== ReleaseState.releaseRolledBack;
  const hasCopy = !release.failure && release.checkpoint?.state === CheckpointState.checkpointKept;
  const advice = [
    isInPlace &&
      `to return to the old images, run "shoal stack rollback ${stack.id} ${before.number}"`,
    hasCopy && `to return to the old data too, ${dataRollbackAdvice(view, stack.id, release)}`,
    failureAdvice(view, stack, release),
  ];
  return advice.filter(Boolean).join('; ');
}

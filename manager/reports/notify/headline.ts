import type { NotificationData } from '../../../proto/http/notifiers.ts';
import { groupProblems } from '../../../proto/http/problem-groups.ts';
import type { ProblemSubject } from '../../../proto/http/problems.ts';
import type { StoreView } from '../../store/view.ts';
import { stacksOf } from './selection.ts';
import { clipped } from './text.ts';

const clauseBytesMax = 120;

/** Names the most urgent entry of a message with its stack, and counts the others. */
export function headlineOf(
  view: StoreView,
  data: Omit<NotificationData, 'ClusterID' | 'Notifier'>,
): string {
  const { Began, Ended, Releases, Failovers = [], Images = [], Tags = [], Omitted } = data;
  const about = (subjects: readonly ProblemSubject[], text: string): string => {
    const stacks = [...new Set(subjects.flatMap((subject) => stacksOf(view, subject)))];
    const more = stacks.length > 1 ? ` and ${stacks.length - 1} more` : '';
    return stacks.length === 0 ? text : `stack ${stacks[0]}${more}: ${text}`;
  };
  const problems = (list: NotificationData['Ended'], level: RegExp, prefix = ''): string[] =>
    groupProblems(list)
      .filter((group) => level.test(group.level))
      .map(({ cause, effects }) => {
        const subjects = [cause, ...effects].map(({ Subject }) => Subject);
        return about(subjects, prefix + clauseOf(cause.Cause));
      });
  const releases = (isGood: boolean): string[] =>
    Releases.filter(({ Succeeded }) => Succeeded === isGood).map(
      (one) => `stack ${one.Stack}: release ${one.Number} ${isGood ? 'succeeded' : 'failed'}`,
    );
  const [first, ...others] = [
    ...(data.Losses ?? []).map(({ Volume: ID, Text }) =>
      about([{ Type: 'volume', ID, Name: ID }], Text),
    ),
    ...problems(Began, /critical/),
    ...Failovers.map(({ Volume: ID, Node }) =>
      about([{ Type: 'volume', ID, Name: ID }], `volume ${ID} failed over to ${Node}`),
    ),
    ...releases(false),
    ...problems(Began, /warning/),
    ...problems(Ended, /critical|warning/, 'resolved: '),
    ...releases(true),
    ...Images.map(({ Stack, Tag }) => `stack ${Stack}: ${Tag} has a new image`),
    ...Tags.map(({ Stack, Newer }) => `stack ${Stack}: ${Newer} is available`),
  ];
  if (first === undefined) return data.Title;
  const more = others.length + Omitted;
  return clipped(first, 2 * clauseBytesMax) + (more === 0 ? '' : ` (and ${more} more)`);
}

/** A cause first says what is wrong, and then why. Only the second part may quote a task's output. */
function clauseOf(cause: string): string {
  return clipped(cause.replace(/[:;] .*/s, ''), clauseBytesMax);
}

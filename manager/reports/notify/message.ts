import { counted } from '../../../common/pure/text/phrases.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { utf8Length } from '../../../common/pure/text/utf8.ts';
import type { AnnouncedProblem } from '../../../proto/gen/objects.ts';
import type { Notification, NotificationData } from '../../../proto/http/notifiers.ts';
import { parseProblemId, problemKinds } from '../../../proto/http/problems.ts';
import { openProblems, type ProblemChanges } from './problem-tracker.ts';
import { headlineOf } from './headline.ts';
import { clipped } from './text.ts';
import type { News } from './verdicts.ts';
import { countCauses } from '../../../proto/http/problem-groups.ts';
import type { StoreView } from '../../store/view.ts';

/** Bounds the JSON of a message's entries. */
const entriesBytesMax = 15_000;
const sentenceBytesMax = 400;

interface Envelope {
  readonly clusterId: string;
  readonly cluster: string;
  readonly notifier: string;
  readonly wallMs: number;
}

/** A cluster without a name is called by the same manager's address whichever one leads. */
export function envelopeOf(view: StoreView, notifier: string, wallMs: number): Envelope {
  const addresses = view.nodes().flatMap(({ lifecycle }) => lifecycle.managerAddress || []);
  const [address = ''] = addresses.toSorted();
  const cluster = view.cluster()?.spec.clusterName || address.replace(/:\d+$/, '');
  return { clusterId: view.clusterId() ?? '', cluster, notifier, wallMs };
}

interface Changes extends ProblemChanges, News {
  readonly lost: number;
}

/** Builds one message of bounded size. */
export function changesMessage(
  view: StoreView,
  envelope: Envelope,
  changes: Changes,
): Notification {
  const { began, ended, verdicts, stored, lost } = changes;
  let room = entriesBytesMax;
  let Omitted = 0;
  const fits = (entry: object): boolean => {
    room -= utf8Length(JSON.stringify(entry)) + 1;
    if (room < 0) Omitted += 1;
    return room >= 0;
  };
  const Losses = changes.losses.length === 0 ? undefined : changes.losses.filter(fits);
  const Failovers = changes.failovers.length === 0 ? undefined : changes.failovers.filter(fits);
  const Releases = verdicts.map((one) => ({ ...one, Text: sentence(one.Text) })).filter(fits);
  // Causes come first, so that a full message leaves out effects.
  const Began = began
    .toSorted((left, right) => Number(!!left.CausedBy) - Number(!!right.CausedBy))
    .map((one) => ({
      ...one,
      Output: undefined,
      Warnings: undefined,
      Cause: sentence(one.Cause),
      Remedy: sentence(one.Remedy),
    }))
    .filter(fits);
  const Ended = ended.map(storedProblem).filter(fits);
  const Images = changes.images.length > 0 ? changes.images.filter(fits) : undefined;
  const Tags = changes.tags.length > 0 ? changes.tags.filter(fits) : undefined;
  const open = openProblems(stored).map(storedProblem);
  const counts = { Omitted, Open: open.length, OpenCauses: countCauses(open), Lost: lost };
  const lists = { Began, Ended, Releases, Losses, Failovers, Images, Tags };
  const data = { Title: titleOf(changes), ...lists, ...counts };
  return message('shoal.changes', envelope, { ...data, Headline: headlineOf(view, data) });
}

export function testMessage(envelope: Envelope, Open: number): Notification {
  const lists = { Began: [], Ended: [], Releases: [] };
  const data = { Title: 'this is a test', ...lists, Omitted: 0, Open, Lost: 0 };
  return message('shoal.test', envelope, data);
}

function message(
  type: Notification['type'],
  { clusterId, cluster, notifier, wallMs }: Envelope,
  data: Omit<NotificationData, 'ClusterID' | 'Notifier'>,
): Notification {
  const timestamp = formatRfc3339(wallMs);
  return {
    type,
    timestamp,
    data: { ClusterID: clusterId, Cluster: cluster, Notifier: notifier, ...data },
  };
}

function titleOf(changes: Changes): string {
  const { began, ended, verdicts, failovers, images, tags, lost } = changes;
  const failed = verdicts.filter(({ Succeeded }) => !Succeeded).length;
  const counts = [
    [lost, 'message', 'lost'],
    [changes.losses.filter(({ Volume }) => !Volume).length, 'cluster', 'lost writes'],
    [changes.losses.filter(({ Volume }) => Volume).length, 'volume', 'lost writes'],
    [failovers.length, 'volume', 'failed over'],
    [countCauses(began), 'problem', lost === 0 ? 'began' : 'open'],
    [countCauses(ended.map(storedProblem)), 'problem', 'ended'],
    [failed, 'release', 'failed'],
    [verdicts.length - failed, 'release', 'succeeded'],
    [images.length, 'new image', 'found'],
    [tags.length, 'newer tag', 'found'],
  ] as const;
  const parts = counts
    .filter(([count]) => count > 0)
    .map(([count, noun, verb]) => `${counted(count, noun)} ${verb}`);
  return parts.join(', ') || 'maintenance';
}

function storedProblem(problem: AnnouncedProblem): NotificationData['Ended'][number] {
  const { id, name, cause, causedBy, sinceMs } = problem;
  const { Kind, Subject } = parseProblemId(id, name);
  return {
    ID: id,
    Kind,
    Severity: problemKinds[Kind],
    Subject,
    Cause: cause || `${Kind} of ${Subject.Type} ${name}`.trim(),
    Since: formatRfc3339(sinceMs),
    CausedBy: causedBy || undefined,
    Maintenance: problem.isMaintenance || undefined,
  };
}

function sentence(text: string): string {
  return clipped(text, sentenceBytesMax);
}

// Asks the node with a database's data which one-way step a new spec takes.
import { stepBetween, type VersionStep } from '../../../common/pure/volumes/database-versions.ts';
import { digestOf } from '../../../common/pure/images/image-reference.ts';
import { errorOf } from '../../../common/run/failures.ts';
import { newImagePaths, type ImagePaths, type VolumeCopy } from '../../../proto/gen/objects.ts';
import { imageFetchesClient } from '../../../proto/rpc/images.ts';
import { deadlines } from '../../deadlines.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isReporting } from '../../store/node-status.ts';
import { knownImages, versionOf } from '../data/rules/data-record.ts';
import {
  isOfVersion,
  startsAfresh,
  versionOfFiles,
  type DatabaseData,
  type KnownImages,
} from '../data/rules/database-changes.ts';
import { fetchRequestOf, imageOf } from '../../images/rules/image-fetch.ts';
import { pinnedImage } from '../../images/rules/image-pin.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { copiesOf, homeNode } from '../../volumes/rules/copies.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { askNodes } from '../../volumes/api/survey.ts';
import type { Nodes } from './local-images.ts';

interface Pull {
  readonly limitMs: number;
  /** The version of a new image that no node can pull yet. */
  readonly built?: string | undefined;
}

interface FoundStep {
  /** Undefined unless the step is known to be one-way. */
  readonly step?: VersionStep;
  readonly images: KnownImages;
  /** What the node has found in the volume of a PostgreSQL. */
  readonly copy?: VolumeCopy | undefined;
  /** Says what to do if only the slow pull of the new image has kept the step unknown. */
  readonly unpulled?: string;
}

/** What the node cannot tell in time is left to the tags. */
export async function findStep(
  nodes: Nodes,
  stack: string,
  data: DatabaseData,
  pull: Pull,
): Promise<FoundStep> {
  const { view } = nodes;
  const node = nodeOfData(view, data.mount.volume);
  const images = new Map(knownImages(view, stack));
  const { copy, isLate } = node ? await readFacts(nodes, node, data, { ...pull, images }) : {};
  const old = versionOf(images, data.mount.image);
  const next = pull.built ?? versionOf(images, imageOf(data.spec));
  // The files know better than the last image, which may never have run on them.
  const files = versionOfFiles(view, images, data, copy);
  const ofFiles = stepBetween(files, next);
  const step = typeof ofFiles === 'object' ? ofFiles : stepBetween(old, next);
  if (startsAfresh(images, data, step)) return { images };
  if (step === 'unknown' && node && isLate && old !== '') {
    const unpulled = `node ${nodeName(node)} is too slow to pull the new image, whose version may be a one-way step from ${old}: run "docker pull ${pinnedImage(view, data.spec)}" there, and repeat the command.`;
    return { images, unpulled };
  }
  if (typeof step === 'string') return { images };
  return isOfVersion(files, next) && step.kind !== 'collation'
    ? { images }
    : { images, step, copy };
}

/** Has the node pull the new image, and adds what it finds in both images to `images`. */
async function readFacts(
  nodes: Nodes,
  node: NodeRow,
  { spec, mount, database }: DatabaseData,
  { limitMs, built, images }: Pull & { readonly images: Map<string, ImagePaths> },
): Promise<{ readonly copy?: VolumeCopy | undefined; readonly isLate?: boolean }> {
  const { view, signal } = nodes;
  const read = async (image: string, reference: string, keepsCopy: boolean): Promise<void> => {
    const known = images.get(image)?.database ?? '';
    if (stepBetween(known, known) === 'none' && digestOf(image) !== '') return;
    const request = { ...fetchRequestOf(view, spec), image: reference, keepsCopy };
    const deadlineMs = keepsCopy ? deadlines.formerImageMs : limitMs;
    const client = imageFetchesClient(nodes.channelTo(node.id));
    const found = await client.fetchImage(request, { signal, deadlineMs });
    images.set(image, newImagePaths({ image, database: found.database, pgdata: found.pgdata }));
  };
  const query = { names: [mount.volume], measure: false, contents: true };
  const former = mount.pinnedImage || pinnedImage(view, spec, mount.image);
  const [answers, pullError] = await Promise.all([
    askNodes(nodes, database === 'PostgreSQL' ? [node] : [], query, signal),
    built ? undefined : errorOf(read(imageOf(spec), pinnedImage(view, spec), false), signal),
    errorOf(read(mount.image, former, true), signal),
  ]);
  const answer = answers.get(node.id);
  const copy = typeof answer === 'object' ? answer[0]?.copy : undefined;
  return { copy, isLate: pullError?.code === 'timeout' };
}

function nodeOfData(view: StoreView, volume: string): NodeRow | undefined {
  const row = volumeRow(view, volume);
  const holders = row ? [homeNode(view, row)] : copiesOf(view, volume).map(({ node }) => node);
  return holders.find(isReporting);
}

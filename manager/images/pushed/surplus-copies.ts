// Decides which of its images a node may remove to free disk space.
import { crc32 } from 'node:zlib';

import { digestOf, keeperTag } from '../../../common/pure/images/image-reference.ts';
import { imageUseTest } from '../../../common/pure/images/image-use.ts';
import type { ImageList, NamedImage } from '../../../proto/gen/images.ts';
import { Table, type ImageVersion } from '../../../proto/gen/objects.ts';
import { imageOriginsClient } from '../../../proto/rpc/images.ts';
import { versionsWithId } from '../../backups/cluster/rules/contents.ts';
import { activeRelease, keptReleases } from '../../stacks/rules/stack.ts';
import { isReporting } from '../../store/node-status.ts';
import { pinnedImage } from '../rules/image-pin.ts';
import type { NodeRow, TaskRow } from '../../store/rows.ts';
import { isLive, isUp } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { platformOf } from './image-copies.ts';
import { neededImages, serviceSpecs } from './needed-images.ts';
import type { NodeChannels } from '../../leader/node-step.ts';

/** While a pushed image waits for its first release, all its copies stay for an hour, and one for a day. */
const hourMs = 3_600_000;
const dayMs = 86_400_000;
/** The nodes that are asked for one image, and their time to respond. */
const askedMax = 8;
const deadlineMs = 2000;

interface Query {
  readonly view: StoreView;
  readonly nodeId: string;
  readonly wallMs: number;
  readonly nodes: NodeChannels;
  readonly signal: AbortSignal;
}

export async function selectSurplus(query: Query, list: ImageList): Promise<ImageList> {
  const { view, wallMs } = query;
  const needed = [...new Set(neededImages(view))];
  const isNeeded = imageUseTest(needed);
  /** A deploy has built it, and its stack has moved on. */
  const isOutdated = ({ stack, pushedAtMs }: ImageVersion): boolean => {
    const { releases } = view.row(Table.stacks, stack) ?? {};
    const [oldest] = releases ? keptReleases(releases) : [];
    return stack !== '' && pushedAtMs < (oldest?.startedAtMs ?? wallMs - dayMs);
  };
  const isGarbage = (image: NamedImage): boolean => {
    const versions = versionsWithId(view, image.id);
    return !isNeeded(image) && versions.length > 0 && versions.every(isOutdated);
  };
  const isSpare = spareTest(query);
  const spares = list.spares.map(async (image) => {
    const references = needed.filter((one) => imageUseTest([one])(image));
    const isOld = versionsWithId(view, image.id).some((one) => one.pushedAtMs < wallMs - hourMs);
    if (references.length === 0 && isOld && !isGarbage(image)) references.push(`@${image.id}`);
    const verdicts = await Promise.all(references.map((one) => isSpare(one, image)));
    return verdicts.length > 0 && verdicts.every(Boolean) ? [image] : [];
  });
  return {
    images: list.images.filter((image) => !isNeeded(image)),
    pushed: list.pushed.filter(isGarbage),
    spares: (await Promise.all(spares)).flat(),
  };
}

/**
 * A copy is spare if a node that will keep its own confirms that it has one. For a service's image, that is a node that runs it. For any
 * other, it is a node of a higher rank for that image: the holder of the highest rank keeps its copy, however many nodes ask at once.
 */
function spareTest(query: Query): (reference: string, image: NamedImage) => Promise<boolean> {
  const { view, nodeId, nodes, signal } = query;
  const isOfService = imageUseTest(serviceSpecs(view).map((spec) => pinnedImage(view, spec)));
  // A release has just fetched its images, and the login of an old one may have expired.
  const reserved = view.rows(Table.releaseParts).flatMap(({ spec }) => {
    const isActive = activeRelease(view.row(Table.stacks, spec.stack))?.id === spec.releaseId;
    return isActive || spec.service?.task?.container?.registryAuth ? (spec.service ?? []) : [];
  });
  const isReserved = imageUseTest(reserved.map((spec) => pinnedImage(view, spec)));
  const own = view.nodes().find(({ id }) => id === nodeId);
  const peers = view.nodes().filter((one) => own && platformOf(one) === platformOf(own));
  return async (reference, image) => {
    // On another node, a tag without a digest may name another image.
    if (isReserved(image) || digestOf(reference) === '') return false;
    const rank = (id: string): number => crc32(`${digestOf(reference)} ${id}`);
    const runs = (task: TaskRow): boolean =>
      isLive(task) && isUp(task) && pinnedImage(view, task.revision.spec) === reference;
    const keeps = ({ id }: NodeRow): boolean =>
      isOfService(image)
        ? id !== nodeId && view.tasksOfNode(id).some(runs)
        : rank(id) > rank(nodeId);
    const name = image.names.find((one) => one === keeperTag(image.id)) ?? reference;
    const request = { image: name, containerId: '' };
    const confirm = ({ id }: NodeRow): Promise<unknown> =>
      imageOriginsClient(nodes.channelTo(id)).readOrigin(request, { signal, deadlineMs });
    const calls = peers.filter(isReporting).filter(keeps).slice(0, askedMax).map(confirm);
    return (await Promise.allSettled(calls)).some(({ status }) => status === 'fulfilled');
  };
}

import { imageStreams } from '../../../common/ports/engine-images.ts';
import type { StreamOpener } from '../../../common/ports/streams.ts';

import { newPlatform } from '../../../proto/gen/specs.ts';
import type { NodeRow } from '../../store/rows.ts';
import { maxPushFanOut, obstacleOf, platformOf, platformText } from './image-copies.ts';
import { holderOf } from './pushed-image.ts';

interface EarlyCopy {
  /** `name:tag@id` */
  readonly image: string;
  /** As `os/architecture`. */
  readonly platform: string;
  /** The node that has verified the image's layers. */
  readonly sourceId: string;
  readonly nodes: readonly NodeRow[];
}

/**
 * Has the first nodes of a push load the image while its source does, so that the push takes the time of one load and not of two.
 * When `signal` aborts, they remove an image that the push has not reached. The push itself reports any failure.
 */
export async function copyEarly(
  streams: StreamOpener,
  { image, platform, sourceId, nodes }: EarlyCopy,
  signal: AbortSignal,
): Promise<void> {
  const source = nodes.find(({ id }) => id === sourceId);
  const [os = '', architecture = ''] = platform.split('/');
  const isAble = (node: NodeRow): boolean =>
    node !== source &&
    obstacleOf(node) === '' &&
    platformOf(node) === platformText(newPlatform({ os, architecture }));
  if (source === undefined) return;
  const request = new TextEncoder().encode(`${image} ${sourceId} ${holderOf(source).hostname}`);
  const copyTo = async ({ id: nodeId }: NodeRow): Promise<void> => {
    const target = { nodeId, handler: imageStreams.loadEarly, request };
    using stream = await streams.openStream(target, signal);
    await stream.read();
  };
  await Promise.allSettled(nodes.filter(isAble).slice(0, maxPushFanOut).map(copyTo));
}

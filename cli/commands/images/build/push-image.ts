import type { ImagePush, PushLine, PushProgress } from '../../../../proto/http/images.ts';
import { printable } from '../../../render/text.ts';
import { CliError, type CommandContext } from '../../context.ts';
import { routeRequest } from '../../shoal-api.ts';
import { jsonLines } from './engine.ts';

export interface Pushed {
  /** `name:tag@id` */
  readonly pinned: string;
  /** A line for each node that is up and did not get its copy. */
  readonly failures: readonly string[];
}

/** Pushes an image of a node's engine. `readPush` reads the response. */
export async function pushImage(
  { api }: CommandContext,
  body: ImagePush,
  signal: AbortSignal,
): Promise<AsyncIterable<Uint8Array>> {
  // The node may read the whole image before the response starts.
  const call = { ...routeRequest('POST /shoal/images/push', { body }), isSlow: true };
  return await api.stream(call, signal);
}

/** Reports each node's progress. */
export async function readPush(
  chunks: AsyncIterable<Uint8Array>,
  report: (line: string) => void,
): Promise<Pushed> {
  const failures: string[] = [];
  let pinned = '';
  for await (const line of jsonLines(chunks) as AsyncIterable<PushLine>) {
    if (!('State' in line)) pinned = printable(`${line.Tag}@${line.ID}`);
    else if (line.State === 'failed') failures.push(progressText(line));
    else report(progressText(line));
  }
  if (pinned === '') throw new CliError('the manager stopped before the push ended: push again');
  return { pinned, failures };
}

function progressText({ Node, State, Message }: PushProgress): string {
  return printable(`${Node}: ${State === 'skipped' ? 'skipped: ' : ''}${Message}`);
}

import { humanBytes } from '../../../../common/pure/byte-size.ts';
import type { ImagePush, PushLine, PushProgress } from '../../../../proto/http/images.ts';
import { printable } from '../../../render/text.ts';
import { CliError, type CommandContext, type DaemonApi } from '../../context.ts';
import { routeRequest } from '../../shoal-api.ts';
import { copyImage, type EngineImage, jsonLines } from './engine.ts';

export interface Pushed {
  /** `name:tag@id` */
  readonly pinned: string;
  /** A line for each node that is up and did not get its copy. */
  readonly failures: readonly string[];
}

/** Sends an image to the manager's engine, unless that has it. Returns its id there. */
export async function uploadImage(
  context: CommandContext,
  { engine, image }: { readonly engine: DaemonApi; readonly image: EngineImage },
  report: (line: string) => void,
  signal: AbortSignal,
): Promise<string> {
  const { id, bytes } = await copyImage({ from: engine, to: context.api }, image, signal);
  if (bytes > 0) report(`sent ${humanBytes(bytes)} from this machine's engine`);
  return id;
}

/** Pushes an image of a node's engine, and reports each node's progress. */
export async function pushImage(
  { api }: CommandContext,
  body: ImagePush,
  report: (line: string) => void,
  signal: AbortSignal,
): Promise<Pushed> {
  const chunks = await api.stream(routeRequest('POST /shoal/images/push', { body }), signal);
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

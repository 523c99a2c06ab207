import type {
  ContainerDetails,
  ContainerLogLine,
  EngineApi,
} from '../../common/ports/engine-api.ts';
import { parseByteSize } from '../../common/pure/text/byte-size.ts';
import { parseRfc3339 } from '../../common/pure/time/rfc3339.ts';
import type { LogRead } from '../../proto/gen/logs.ts';

/** What `json-file` stores beside a line's text. */
export const lineOverheadBytes = 70;
/** Allows for escapes, which make a stored line longer. */
const fullShare = 0.7;
/** The engine empties a single file when it is full, so any size may follow a rotation. A log below this share rarely does. */
const singleShare = 0.1;
const localDefaults = { 'max-size': '20m', 'max-file': '5' };

/** The size from which a log has probably reached its last file. Undefined if it does not rotate. */
export function rotationBytes({ LogConfig }: ContainerDetails): number | undefined {
  const limit = { ...(LogConfig?.Type === 'local' && localDefaults), ...LogConfig?.Config };
  const fileBytes = parseByteSize(limit['max-size'] ?? '');
  const share = Math.max(singleShare, fullShare * (Number(limit['max-file'] ?? 1) - 1));
  return fileBytes && share * fileBytes;
}

/** The first line of a log that begins after `since` and has reached its last file. The engine does not report what it has rotated away. */
export async function rotatedStart(
  engine: Pick<EngineApi, 'containerLogs' | 'inspectContainer'>,
  containerId: string,
  { since, tty }: LogRead,
  signal: AbortSignal,
): Promise<ContainerLogLine | undefined> {
  let restBytes = rotationBytes(await engine.inspectContainer(containerId, signal));
  if (restBytes === undefined) return undefined;
  let first: ContainerLogLine | undefined;
  const all = { stdout: true, stderr: true, follow: false, since: '', tail: undefined, tty };
  for await (const lines of await engine.containerLogs(containerId, all, signal)) {
    first ??= lines[0];
    if (first && (parseRfc3339(first.timestamp) ?? 0) <= 1000 * Number(since)) break;
    for (const { text } of lines) restBytes -= text.length + lineOverheadBytes;
    if (restBytes < 0) return first;
  }
  return undefined;
}

import { stripVTControlCharacters } from 'node:util';
import { member, textOf } from '../../../common/platform/engine/parse.ts';
import { tryParseJson } from '../../../common/pure/text/json.ts';

/** restic mixes plain lines and terminal codes into its JSON output. */
export function parseLine(line: string): unknown {
  return tryParseJson(line.slice(Math.max(0, line.search(/\{|\[[{\]]/))));
}

/** Replaces the JSON messages in restic's error output with their texts. */
export function plainErrors(stderr: string): string {
  return stripVTControlCharacters(stderr).replaceAll(/\{"message_type".*/g, (line) => {
    const value = parseLine(line);
    const item = textOf(value, 'item');
    // restic 0.14 gives no text for a file that it cannot read.
    const text = textOf(value, 'message') || textOf(member(value, 'error'), 'message');
    return text.includes(item) ? text : `${item}: ${text || 'cannot be read'}`;
  });
}

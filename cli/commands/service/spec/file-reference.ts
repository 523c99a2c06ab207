import { printable } from '../../../render/text.ts';
import { usageError } from '../../context.ts';
import { parseFields } from './csv.ts';

/** A secret or config, and the file under which a container sees it. */
export interface FileReference {
  readonly source: string;
  /** The API's `File` object. */
  readonly file: {
    readonly Name: string;
    readonly UID: string;
    readonly GID: string;
    readonly Mode: number;
  };
}

const fieldNames: ReadonlySet<string> = new Set(['source', 'src', 'target', 'uid', 'gid', 'mode']);

/** Docker's default: everyone may read the file. */
const defaultMode = 0o444;

/** Parses one `--secret` or `--config`: a name, or `source=NAME[,target=…][,uid=…][,gid=…][,mode=…]`. */
export function parseFileReference(flag: string, text: string): FileReference {
  const fields = /[=,]/.test(text) ? parseFields(flag, text) : new Map([['source', text]]);
  // The errors do not quote the text: a user may have tried NAME=PASSWORD.
  for (const [key, value] of fields) {
    if (!fieldNames.has(key)) {
      throw usageError(
        `${flag} has an unknown field "${printable(key)}"; give a name, or source=NAME with target, uid, gid, mode`,
      );
    }
    if (value === undefined || value === '') throw usageError(`${flag} has an empty ${key}`);
  }
  if (fields.has('source') && fields.has('src')) throw usageError(`${flag} gives the source twice`);
  const source = fields.get('source') ?? fields.get('src');
  if (source === undefined) throw usageError(`${flag} has no source; add source=NAME`);
  const file = {
    Name: fields.get('target') ?? source,
    UID: parseOwner(`${flag} uid`, fields.get('uid') ?? '0'),
    GID: parseOwner(`${flag} gid`, fields.get('gid') ?? '0'),
    Mode: parseMode(flag, fields.get('mode')),
  };
  return { source, file };
}

function parseOwner(field: string, text: string): string {
  if (/^\d{1,10}$/.test(text)) return text;
  throw usageError(`${field} "${printable(text)}" is not a number; give one such as 1000`);
}

/** Docker reads `400` as a decimal number (mode 0620), which is rarely meant, so the leading zero is required. */
function parseMode(flag: string, text: string | undefined): number {
  if (text === undefined) return defaultMode;
  const digits = /^0o?([0-7]{0,4})$/.exec(text)?.[1];
  if (digits !== undefined) return Number.parseInt(`0${digits}`, 8);
  throw usageError(
    `${flag} mode "${printable(text)}" is not an octal number with a leading 0; give one such as 0400`,
  );
}

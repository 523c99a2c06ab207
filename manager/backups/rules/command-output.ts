// The standard error of a backup or load command is stored apart from the error that quotes it.
import type { ErrorFields } from '../../../common/pure/errors.ts';
import { splitCommandOutput } from '../../../common/pure/cluster/older-texts.ts';
import { storedText } from './backups.ts';

interface StoredError {
  readonly error: string;
  readonly output: string;
}

export interface ReportedError {
  readonly message: string;
  readonly fields?: ErrorFields;
}

/** The stored form of an error that a node has reported. */
export function storedError({ message, fields }: ReportedError): StoredError {
  const error = storedText(message);
  const length = fields?.['outputLength'];
  if (typeof length !== 'number') return splitCommandOutput(error);
  if (length === 0) return { error, output: '' };
  const start = message.length - length;
  return { error: error.slice(0, start - ': '.length), output: error.slice(start) };
}

/** The error as the node has reported it. */
export function errorWithOutput({ error, output }: StoredError): string {
  return output === '' ? error : `${error}: ${output}`;
}

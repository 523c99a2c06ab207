// The standard error of a backup or load command is stored apart from the error that quotes it.
import { splitCommandOutput } from '../../../common/pure/older-texts.ts';
import { hasFeature } from '../../store/levels.ts';
import type { StoreView } from '../../store/view.ts';

interface StoredError {
  readonly error: string;
  readonly output: string;
}

/** The stored form of an error that a node has reported. */
export function storedError(view: StoreView, error: string): StoredError {
  return hasFeature(view, 'statusCodes') ? splitCommandOutput(error) : { error, output: '' };
}

/** The error as the node has reported it. */
export function errorWithOutput({ error, output }: StoredError): string {
  return output === '' ? error : `${error}: ${output}`;
}

import { invalid } from '../errors.ts';

/** Clusters and contexts follow one rule, so that either can be named after the other. */
export const clusterNameRule =
  'has up to 64 letters, digits, "_", "." and "-", and starts with a letter or a digit';

export function isClusterName(text: string): boolean {
  return /^[a-z\d][\w.-]{0,63}$/i.test(text);
}

/** @throws ShoalError `invalidArgument` */
export function checkClusterName(text: string): void {
  if (!isClusterName(text)) throw invalid(`the name of a cluster ${clusterNameRule}`);
}

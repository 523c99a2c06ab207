import type { ChangeType, SingleChange } from '../../../manager/raft/confchange/change.ts';
import { numberOf } from './datadriven.ts';

const types: Readonly<Record<string, ChangeType>> = {
  v: 'ConfChangeAddNode',
  l: 'ConfChangeAddLearnerNode',
  r: 'ConfChangeRemoveNode',
  u: 'ConfChangeUpdateNode',
};

/**
 * Parses Raft membership changes such as `v1 l2 r3 u4`: add voter 1, add learner 2, remove 3,
 * update 4.
 */
export function parseChanges(text: string): readonly SingleChange[] {
  const words = text.split(/\s+/).filter((word) => word !== '');
  return words.map((word) => {
    const type = types[word.charAt(0)];
    if (type === undefined) throw new Error(`unknown change ${word}`);
    return { type, nodeId: numberOf(word.slice(1)) };
  });
}

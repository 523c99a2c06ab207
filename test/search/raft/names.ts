import type { MemberId } from '../../../manager/raft/member.ts';

/** A permutation of member ids: member `id` is renamed to `names[id]`. Other ids are unchanged. */
export type Names = readonly MemberId[];

/** Returns all permutations of the member ids 1 to `count`, starting with the identity. */
export function allNames(count: number): readonly Names[] {
  let partial: MemberId[][] = [[0]];
  for (let id = 1; id <= count; id += 1) {
    partial = partial.flatMap((names) => {
      const left = Array.from({ length: count }, (_, position) => position + 1).filter(
        (name) => !names.includes(name),
      );
      return left.map((name) => [...names, name]);
    });
  }
  return partial;
}

export function nameOf(names: Names, id: MemberId): MemberId {
  return names[id] ?? id;
}

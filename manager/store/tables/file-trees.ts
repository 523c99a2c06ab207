import {
  Facet,
  newFileTreeSpec,
  type FileTree,
  type FileTreeSpec,
} from '../../../proto/gen/objects.ts';
import { plainTable } from '../plain-table.ts';
import type { BaseRow, TableDescription } from '../table-description.ts';

/** An uploaded file tree, without its content. Its id is its hash. */
export interface TreeRow extends BaseRow {
  readonly spec: FileTreeSpec;
  readonly specVersion: number;
  readonly unknown: Uint8Array | undefined;
}

/** The index key of the tree that is the volume's pending seed. */
export function seedKey(volume: string): string {
  return `seed/${volume}`;
}

export const fileTrees: TableDescription<TreeRow, FileTree> = plainTable({
  kind: 'fileTree',
  facets: [
    {
      facet: Facet.spec,
      kind: 'fileTreeSpec',
      field: 'spec',
      property: 'spec',
      versionProperty: 'specVersion',
      empty: newFileTreeSpec,
    },
  ],
  keys: ({ spec }) => spec.seeds.map(({ volume }) => seedKey(volume)),
});

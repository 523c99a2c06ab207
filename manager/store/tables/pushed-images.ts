import {
  Facet,
  newPushedImageSpec,
  type PushedImage,
  type PushedImageSpec,
} from '../../../proto/gen/objects.ts';
import { plainTable } from '../plain-table.ts';
import type { BaseRow, TableDescription } from '../table-description.ts';

/** A pushed tag with its versions. */
export interface PushedImageRow extends BaseRow {
  readonly spec: PushedImageSpec;
  readonly specVersion: number;
  readonly unknown: Uint8Array | undefined;
}

/** The index key of a tag. Unlike names, tags are case-sensitive. */
export function tagKey(tag: string): string {
  return `tag/${tag}`;
}

/** The index key of the tags that have a version with this image id. */
export function imageIdKey(imageId: string): string {
  return `image/${imageId}`;
}

export const pushedImages: TableDescription<PushedImageRow, PushedImage> = plainTable({
  kind: 'pushedImage',
  facets: [
    {
      facet: Facet.spec,
      kind: 'pushedImageSpec',
      field: 'spec',
      property: 'spec',
      versionProperty: 'specVersion',
      empty: newPushedImageSpec,
    },
  ],
  keys: ({ spec }) => [
    tagKey(spec.tag),
    ...spec.versions.map(({ imageId }) => imageIdKey(imageId)),
  ],
});

import {
  Facet,
  newImagePinSpec,
  type ImagePin,
  type ImagePinSpec,
} from '../../../proto/gen/objects.ts';
import { plainTable } from '../plain-table.ts';
import type { BaseRow, TableDescription } from '../table-description.ts';

/** The digest of a service's image, where its spec has none. See `manager/images/rules/image-pin.ts`. */
export interface ImagePinRow extends BaseRow {
  readonly spec: ImagePinSpec;
  readonly specVersion: number;
  readonly unknown: Uint8Array | undefined;
}

export const imagePins: TableDescription<ImagePinRow, ImagePin> = plainTable({
  kind: 'imagePin',
  facets: [
    {
      facet: Facet.spec,
      kind: 'imagePinSpec',
      field: 'spec',
      property: 'spec',
      versionProperty: 'specVersion',
      empty: newImagePinSpec,
    },
  ],
});

import type { AttachmentId } from '../../../common/pure/ids.ts';
import { Facet, type Attachment, type TaskAddress } from '../../../proto/gen/objects.ts';
import { newAttachmentSpec, type AttachmentSpec } from '../../../proto/gen/specs.ts';
import { networkBucket, nodeBucket } from '../buckets.ts';
import { plainTable } from '../plain-table.ts';
import type { TableDescription } from '../table-description.ts';

/** A container that is not a task, on an attachable network. */
export interface AttachmentRow {
  readonly id: AttachmentId;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  readonly spec: AttachmentSpec;
  /** The network facet. */
  readonly address: TaskAddress | undefined;
  readonly specVersion: number;
  readonly networkVersion: number;
  readonly rowVersion: number;
  readonly unknown: Uint8Array | undefined;
}

export const attachments: TableDescription<AttachmentRow, Attachment> = plainTable({
  kind: 'attachment',
  facets: [
    {
      facet: Facet.spec,
      kind: 'attachmentSpec',
      field: 'spec',
      property: 'spec',
      versionProperty: 'specVersion',
      empty: newAttachmentSpec,
    },
    {
      facet: Facet.network,
      kind: 'attachmentAddress',
      field: 'network',
      property: 'address',
      versionProperty: 'networkVersion',
      isDeletable: true,
    },
  ],
  references: ({ spec }) => [nodeBucket(spec.nodeId), networkBucket(spec.networkId)],
});

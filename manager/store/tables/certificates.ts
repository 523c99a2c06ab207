import {
  Facet,
  newCertificateState,
  type Certificate,
  type CertificateState,
} from '../../../proto/gen/objects.ts';
import { plainTable } from '../plain-table.ts';
import type { TableDescription } from '../table-description.ts';

/** The certificate of a host of the HTTP routes, the key of the ACME account, or the internal CA. The leader writes these rows, and the control API those of DNS providers. */
export interface CertificateRow {
  readonly id: string;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  readonly state: CertificateState;
  readonly lifecycleVersion: number;
  readonly rowVersion: number;
  readonly unknown: Uint8Array | undefined;
}

export const certificates: TableDescription<CertificateRow, Certificate> = plainTable({
  kind: 'certificate',
  facets: [
    {
      facet: Facet.lifecycle,
      kind: 'certificateState',
      field: 'state',
      property: 'state',
      versionProperty: 'lifecycleVersion',
      empty: newCertificateState,
    },
  ],
});

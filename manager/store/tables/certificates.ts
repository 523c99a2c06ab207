import {
  Facet,
  newCertificateState,
  type Certificate,
  type CertificateState,
} from '../../../proto/gen/objects.ts';
import { featureLevel } from '../levels.ts';
import { plainTable } from '../plain-table.ts';
import type { TableDescription } from '../table-description.ts';

/** The certificate of a host of the HTTP routes, the key of the ACME account, or the internal CA. Only the leader writes these rows. */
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
  level: featureLevel.routes,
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

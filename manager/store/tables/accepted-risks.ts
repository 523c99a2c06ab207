import {
  Facet,
  newRiskAcceptance,
  type AcceptedRisk,
  type RiskAcceptance,
} from '../../../proto/gen/objects.ts';
import { plainTable } from '../plain-table.ts';
import type { BaseRow, TableDescription } from '../table-description.ts';

/** A risk that a user has accepted. Its id is the risk's. */
export interface AcceptedRiskRow extends BaseRow {
  readonly spec: RiskAcceptance;
  readonly specVersion: number;
  readonly unknown: Uint8Array | undefined;
}

export const acceptedRisks: TableDescription<AcceptedRiskRow, AcceptedRisk> = plainTable({
  kind: 'acceptedRisk',
  facets: [
    {
      facet: Facet.spec,
      kind: 'riskAcceptance',
      field: 'spec',
      property: 'spec',
      versionProperty: 'specVersion',
      empty: newRiskAcceptance,
    },
  ],
});

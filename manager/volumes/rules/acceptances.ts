import type { Read } from '../../../proto/gen/changeset.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { riskId, type RiskKind } from '../../../proto/http/risks.ts';
import { deleteOp, homeOf, readOf } from '../../store/ops.ts';
import type { StoreView } from '../../store/view.ts';
import type { Draft } from '../../store/decider.ts';

const volumeKinds: readonly RiskKind[] = ['volume-no-backup', 'long-pause'];

/** Precondition: the risk's acceptance is unchanged, or still absent. */
export function readAcceptance(view: StoreView, id: string): Read {
  const version = view.row(Table.acceptedRisks, id)?.specVersion ?? 0;
  return readOf({ ...homeOf.riskAcceptance, key: id }, version);
}

/** Ends the acceptance of a volume's risks, because its data was removed while its home stays. */
export function endAcceptances(view: StoreView, name: string): Pick<Draft, 'reads' | 'ops'> {
  const ids = volumeKinds.flatMap(
    (kind) => view.row(Table.acceptedRisks, riskId(kind, name))?.id ?? [],
  );
  return {
    reads: ids.map((id) => readAcceptance(view, id)),
    ops: ids.map((id) => deleteOp(Table.acceptedRisks, id)),
  };
}

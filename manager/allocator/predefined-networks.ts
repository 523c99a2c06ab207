import { asId } from '../../common/pure/ids.ts';
import { predefinedNetworkIds } from '../../common/pure/net/network-kinds.ts';
import { newNetworkSpec } from '../../proto/gen/specs.ts';
import type { NetworkRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';

/**
 * Synthetic rows for the predefined `host` and `bridge` networks. They are not stored, so clusters
 * created by any version have them.
 */
export const predefinedNetworks: readonly NetworkRow[] = Object.entries(predefinedNetworkIds).map(
  ([name, id]) => ({
    id: asId<'network'>(id),
    createdAtMs: 0,
    updatedAtMs: 0,
    spec: newNetworkSpec({
      name,
      driver: name,
      labels: new Map([['com.docker.swarm.predefined', 'true']]),
    }),
    allocation: undefined,
    specVersion: 1,
    networkVersion: 0,
    rowVersion: 0,
    unknown: undefined,
  }),
);

/** The stored or predefined network of that id. */
export function networkWithId(view: StoreView, id: string): NetworkRow | undefined {
  return view.network(asId<'network'>(id)) ?? predefinedNetworks.find((row) => row.id === id);
}

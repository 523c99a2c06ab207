// What a move or a restore of volumes means for the services that use them.
import { isHostPath } from '../rules/policy.ts';
import { perNodeSlots, volumeRow } from '../rules/users.ts';
import { whichVanished } from '../rules/vanished.ts';
import type { DataFinding, Transition } from './transition.ts';

/** Refuses a move after which a service would lack some of its data. */
export function* partialMoves({ view, volumes = [] }: Transition): Iterable<DataFinding> {
  const path = volumes.find(isHostPath);
  if (path !== undefined) {
    const text = `Shoal never moves the host path ${path}`;
    yield { effect: 'refuse', service: '', text };
  }
  const vanished = whichVanished(
    view,
    volumes.flatMap((name) => volumeRow(view, name) ?? []),
  );
  if (vanished !== undefined)
    yield { effect: 'refuse', service: '', text: `${vanished}; see shoal volume recover` };
}

/** Names the copies that a restore does not reach. */
export function* partialRestores({ view, volumes = [] }: Transition): Iterable<DataFinding> {
  const isPerNode = (name: string): boolean => perNodeSlots(view, name).length > 0;
  if (volumes.some(isPerNode))
    yield {
      effect: 'warn',
      service: '',
      text: 'Per-node tasks on other nodes keep their own copies.',
    };
}

import type { ProposerPort } from '../proposer/port.ts';
import type { StoreView } from '../store/view.ts';

/** The store after a read barrier, which makes a read linearizable. */
export async function freshView(
  { proposer }: { readonly proposer: Pick<ProposerPort, 'barrier' | 'view'> },
  { signal }: { readonly signal: AbortSignal },
): Promise<StoreView> {
  await proposer.barrier(signal);
  return proposer.view;
}

import { isShoalError } from '../../common/pure/errors.ts';
import { invariant } from '../../common/pure/invariant.ts';
import type { PairVolumes } from '../../proto/ports/pair-volumes.ts';
import type { CopySpec, StandbyHost, StandbyLinks } from '../../proto/ports/standby-host.ts';
import type { Outcome } from './plan/memory.ts';
import type { Action, RequestKind, Situation } from './plan/situation.ts';

export interface StandbyPorts {
  readonly host: StandbyHost;
  readonly links: StandbyLinks;
  readonly volumes: PairVolumes;
}

/** Only `create` and `reserve` take the row's size. Every other step works with what is reserved. */
function specOf({ copyId, role, copy }: Situation, { kind }: Action): CopySpec {
  const wanted = role && { ...role.row, name: role.name };
  const source = kind === 'reserve' ? wanted : (copy ?? wanted);
  invariant(source !== undefined, 'a copy is on the host or in a row');
  const { name, pairId, sizeBytes, minor, port } = source;
  return { name, pairId, copyId, sizeBytes, minor, port };
}

/** Carries out an action on this node. */
export async function perform(
  { host, links, volumes }: StandbyPorts,
  situation: Situation,
  action: Exclude<Action, { readonly kind: RequestKind }>,
  signal: AbortSignal,
): Promise<Outcome> {
  const spec = specOf(situation, action);
  const { role } = situation;
  try {
    if (action.kind === 'read-ids')
      return { isDone: true, ids: await host.generationIds(spec, signal) };
    if (action.kind === 'withdraw') await volumes.withdraw(spec, signal);
    else if (action.kind === 'open-link' || action.kind === 'expose') {
      invariant(role !== undefined, 'only the copy of a pair is linked or exposed');
      if (action.kind === 'open-link')
        return { isDone: true, link: await links.open(role.peerNodeId, spec.port, signal) };
      await volumes.expose(role, signal);
    } else await host.run(spec, action, signal);
    return { isDone: true };
  } catch (error) {
    if (!isShoalError(error)) throw error;
    return { isDone: false, error: error.message };
  }
}

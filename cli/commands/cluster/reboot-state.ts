/** The progress of `cluster reboot`, which is stored in node labels so that any machine can continue an interrupted run. */
import { keepVolumesLabel, rebootLabel } from '../../../common/pure/labels/labels.ts';
import type { CommandContext } from '../context.ts';
import { changeNode } from '../node/update.ts';
import type { RollNode } from './roll-nodes.ts';

/** The label `shoal.reboot=BOOT-ID[,AVAILABILITY[,preparing]]` of a node whose reboot is due. */
export interface RebootState {
  /** The boot that has to end. */
  readonly bootId: string;
  /** What the node was before its turn began. Undefined until then. */
  readonly availability?: string | undefined;
  /** `preparing` while the drain moves only the tasks that can run elsewhere. */
  readonly stage?: string | undefined;
}

export function stateOf({ labels }: RollNode): RebootState | undefined {
  const [bootId = '', availability, stage] = labels[rebootLabel]?.trim().split(',') ?? [];
  if (bootId === '') return undefined;
  const isKnown = ['active', 'pause', 'drain'].includes(availability ?? '');
  return { bootId, availability: isKnown ? availability : undefined, stage };
}

export function isDrainedForReboot({ availability, labels }: RollNode): boolean {
  return availability === 'drain' && labels[keepVolumesLabel]?.trim().toLowerCase() === 'reboot';
}

/** True when an earlier run has begun with the node, which may therefore be down. */
export function isUnderWay(node: RollNode): boolean {
  return stateOf(node)?.availability !== undefined || isDrainedForReboot(node);
}

/** Stores or removes the state, and changes the availability in the same update. `drain` means a drain for a reboot. */
export async function writeState(
  context: CommandContext,
  { id }: RollNode,
  { state, to }: { readonly state: RebootState | undefined; readonly to?: string | undefined },
  signal: AbortSignal,
): Promise<void> {
  const edit: Parameters<typeof changeNode>[1]['edit'] = (spec) => {
    const { [rebootLabel]: _, ...labels } = { ...spec?.Labels };
    const value = [state?.bootId, state?.availability, state?.stage].filter(Boolean).join(',');
    return {
      Availability: to ?? spec?.Availability,
      Labels: {
        ...labels,
        ...(state && { [rebootLabel]: value }),
        ...(to === 'drain' && { [keepVolumesLabel]: 'reboot' }),
      },
    };
  };
  await changeNode(context, { node: id, edit }, signal);
}

import { mountsOf } from '../../stacks/data/rules/data-record.ts';
import { otherOwnerOf } from '../../stacks/data/rules/stack-volumes.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { runsAsPreview } from '../rules/previews.ts';
import { membersOf, type DataFinding, type Transition } from './transition.ts';

/** Keeps a preview's new versions off the volumes of other stacks. An external volume is shared on purpose. */
export function* previewVolumes(transition: Transition): Iterable<DataFinding> {
  const { kind, view, stack, expires } = transition;
  const isRunning = runsAsPreview(view, stack);
  if (kind !== 'deploy' || (expires !== true && !isRunning)) return;
  const remedy = isRunning
    ? `run "shoal stack rm ${stack}", and deploy the preview again`
    : 'remove the "name" of the volume';
  for (const { name: service, spec, action } of membersOf(transition)) {
    for (const { source, volumeLabels: labels } of action === 'unchanged' ? [] : mountsOf(spec)) {
      const owner = stackOf({ labels }) === stack && otherOwnerOf(view, stack, source);
      if (!owner) continue;
      const text = `a preview needs its own volume, but ${source} also belongs to the stack ${owner}: ${remedy}`;
      yield { effect: 'refuse', service, text };
    }
  }
}

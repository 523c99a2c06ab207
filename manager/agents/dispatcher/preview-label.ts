import { previewLabel } from '../../../common/pure/stacks/previews.ts';
import type { Assignment } from '../../../proto/gen/dispatcher.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { StoreView } from '../../store/view.ts';

/** Makes the node label the volumes that it creates for a preview's task. An external volume lacks the stack's label, and gets none. */
export function withPreviewLabel(view: StoreView, assignment: Assignment): Assignment {
  const { spec, serviceLabels } = assignment;
  const stack = serviceLabels.get(stackNamespaceLabel);
  const preview = stack === undefined ? undefined : view.row(Table.stacks, stack)?.releases.preview;
  if (preview?.removingSinceMs !== 0 || spec?.container === undefined) return assignment;
  const mounts = spec.container.mounts.map((mount) =>
    mount.volumeLabels.get(stackNamespaceLabel) === stack
      ? { ...mount, volumeLabels: new Map(mount.volumeLabels).set(previewLabel, preview.id) }
      : mount,
  );
  return { ...assignment, spec: { ...spec, container: { ...spec.container, mounts } } };
}

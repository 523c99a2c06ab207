import type { ApiRole } from '../../../common/pure/access/api-roles.ts';
import { filesLabel, labelError } from '../../../common/pure/labels/labels.ts';
import {
  cleanTarget,
  parseTreeReferences,
  type TreeReference,
} from '../../../common/pure/stacks/tree-mounts.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { MountType, newTreeMount, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { hashesOf } from '../../volumes/rules/file-trees.ts';
import type { StoreView } from '../../store/view.ts';
import type { LabelSet } from '../../specs/services/label-sets.ts';
import { labelsInEffect } from '../validate/dormant-labels.ts';

const treeLabels: LabelSet = {
  asked: ({ task, labels }) =>
    new Map([
      [filesLabel, task?.container?.labels.get(filesLabel) ?? labels.get(filesLabel) ?? ''],
    ]),
  isActive: (spec) => hashesOf(spec).length > 0,
};

export interface TreeAdmission {
  readonly role: ApiRole | undefined;
  /** For a plan: the trees that will be uploaded first. */
  readonly pendingTrees?: readonly string[] | undefined;
}

/**
 * Copies the label `shoal.files` into the task spec. A label that an older release stored stays
 * without effect until its value changes.
 *
 * Only a tree that an admin has mounted keeps its setuid and setgid bits. An admin who scales or
 * restarts an operator's service does not give them back.
 *
 * @throws ShoalError `invalidSpec`
 */
export function withTrees(
  view: StoreView,
  spec: ServiceSpec,
  { role, pendingTrees = [] }: TreeAdmission,
  current: ServiceSpec | undefined,
): ServiceSpec {
  const { task } = spec;
  if (task?.container === undefined) return spec;
  const label = labelsInEffect(treeLabels, spec, current).get(filesLabel);
  const references = label === undefined ? [] : parseTreeReferences(label);
  const earlier = [spec, current].flatMap((one) => one?.task?.container?.trees ?? []);
  const trees = references.map((reference) => {
    checkTarget(spec, reference, references);
    const { hash } = reference;
    const stored = view.row(Table.fileTrees, hash)?.spec;
    const isKnown = (stored?.wantedAtMs ?? 0) > 0 || hashesOf(current).includes(hash);
    if (!isKnown && !pendingTrees.includes(hash))
      throw labelError(`label ${filesLabel}: the file tree ${hash} has not been uploaded`);
    const wasStripped = earlier.some((one) => one.hash === hash && !one.keepsSetId);
    const keepsSetId = stored?.hasSetId === true && role === 'admin' && !wasStripped;
    return newTreeMount({ ...reference, keepsSetId });
  });
  return { ...spec, task: { ...task, container: { ...task.container, trees } } };
}

/** The node checks a target that is a template. */
function checkTarget(
  { task }: ServiceSpec,
  { target, writable }: TreeReference,
  all: readonly TreeReference[],
): void {
  const mount = task?.container?.mounts.find((one) => cleanTarget(one.target) === target);
  const isTaken = mount !== undefined && !writable;
  if (isTaken || all.filter((one) => one.target === target).length > 1)
    throw labelError(`label ${filesLabel}: duplicate mount point: ${target}`);
  const isVolume = mount?.type === MountType.volume && mount.source !== '';
  if (writable && !target.includes('{{') && (!isVolume || mount.volumeSubpath !== ''))
    throw labelError(
      `label ${filesLabel}: a writable tree needs a named volume at ${target}, without a subpath`,
    );
}

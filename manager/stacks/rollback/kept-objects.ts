// Hidden copies of the networks, secrets and configs that a data rollback needs. The originals go with their stack.
import { fileReferences, type FileKind } from '../../../common/pure/docker/file-references.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import { newKeptObject, newKeptObjectSpec, Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { heldParts } from '../checkpoints/rules/held.ts';
import { stackOf } from '../rules/stack.ts';
import { routeSecretIds } from '../../store/buckets.ts';
import { createOp, deleteOp } from '../../store/ops.ts';
import { stackKey } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { pushedVersion } from '../../controlapi/services/image.ts';
import type { PlanDraft } from '../plan/draft.ts';
import { fileTables, planFile, planNetworks, type Naming } from '../plan/objects.ts';

/** The secrets, configs and networks that a spec refers to. */
export function objectIdsOf(spec: ServiceSpec | undefined): readonly string[] {
  return [
    ...fileReferences(spec?.task?.container).map(({ id }) => id),
    ...(spec?.task?.networks ?? []).map(({ target }) => target),
    ...routeSecretIds(spec),
  ];
}

/** Creates the missing copies and deletes the others. Each operation needs its own change set. An external file is never copied. */
export function keptObjectOps(view: StoreView, stack: string): readonly Op[] {
  const row = view.row(Table.stacks, stack);
  const ids = (row ? heldParts(view, row) : []).flatMap(({ spec }) => objectIdsOf(spec.service));
  const wanted = new Map(ids.map((id) => [`${stack}/${id}`, id]));
  const creations = [...wanted].flatMap(([id, original]) => {
    const network = view.row(Table.networks, original)?.spec;
    const file = view.row(Table.secrets, original) ?? view.row(Table.configs, original);
    const own = file &&
      stackOf(file.spec) === stack && { file: file.spec, data: file.content.data };
    if (view.row(Table.keptObjects, id) || !(network ?? own)) return [];
    const spec = newKeptObjectSpec({ stack, network, ...own });
    return createOp({ kind: 'keptObject', value: newKeptObject({ id, spec }) });
  });
  const old = view.rowsBy(Table.keptObjects, stackKey(stack)).filter(({ id }) => !wanted.has(id));
  return [...creations, ...old.map(({ id }) => deleteOp(Table.keptObjects, id))];
}

/** Points a spec at the successors of its removed networks and files, and plans the creation of the missing ones. */
export function withKeptObjects(draft: PlanDraft, spec: ServiceSpec, naming: Naming): ServiceSpec {
  const { view, stack } = draft;
  const { task } = spec;
  if (task?.container === undefined) return spec;
  const { image, pushedImage } = task.container;
  if (pushedImage && !pushedVersion(view, image, { stack }))
    draft.errors.push({ Message: `the image ${image} was removed: push it again` });
  const fileId = (kind: FileKind, id: string, known = ''): string => {
    const kept = view.row(Table.keptObjects, `${stack}/${id}`)?.spec;
    const name = kept?.file?.name ?? known;
    if (view.row(fileTables[kind], id) || name === '') return id;
    const input = kept?.file && { spec: kept.file, data: kept.data };
    return planFile(draft, { kind, name, input }, naming, true)?.id ?? id;
  };
  // A route finds its secrets by name.
  for (const id of routeSecretIds(spec)) fileId('secret', id);
  const secrets = task.container.secrets.map((one) => ({
    ...one,
    id: fileId('secret', one.id, one.name),
  }));
  const configs = task.container.configs.map((one) => ({
    ...one,
    id: fileId('config', one.id, one.name),
  }));
  const networks = task.networks.map((one) => {
    const kept = view.row(Table.keptObjects, `${stack}/${one.target}`)?.spec.network;
    if (!kept || view.row(Table.networks, one.target)) return one;
    const [found] = view.named(Table.networks, kept.name);
    if (stackOf(kept) === stack && (!found || stackOf(found.spec) !== stack))
      planNetworks(draft, { networks: [{ name: kept.name, spec: kept }] }, naming);
    return { ...one, target: kept.name };
  });
  return {
    ...spec,
    task: { ...task, networks, container: { ...task.container, secrets, configs } },
  };
}

// The file trees and pushed images that a state refers to, and whose bytes the store does not hold.
import { asId } from '../../../../common/pure/ids.ts';
import { digestOf } from '../../../../common/pure/images/image-reference.ts';
import { Table, type ImageVersion } from '../../../../proto/gen/objects.ts';
import { holdersOfTree, pendingSeed, treesInUse } from '../../../volumes/rules/file-trees.ts';
import { slotUsesOf } from '../../../volumes/rules/users.ts';
import type { NodeRow, ServiceRow } from '../../../store/rows.ts';
import { imageIdKey } from '../../../store/tables/pushed-images.ts';
import type { StoreView } from '../../../store/view.ts';
import { imageUsers } from '../../../images/pushed/rules/image-users.ts';

export interface Content {
  readonly kind: 'tree' | 'image';
  /** A tree's hash, or an image's id. */
  readonly id: string;
  /** An image's tag. For a tree, `SERVICE:PATH`, `of volume NAME`, or `of an earlier release`. Every role reads it, so it has no hash. */
  readonly name: string;
  /** The names of the services that cannot start without it. Empty if only a rollback needs it. */
  readonly services: readonly string[];
}

export function describeContent({ kind, name }: Content): string {
  return `${kind === 'tree' ? 'file tree' : 'image'} ${name}`;
}

/** What services run with, followed by what they can roll back to. */
export function contentsInUse(view: StoreView): readonly Content[] {
  const all = [
    ...view.services().flatMap((service) => contentsOfService(view, service)),
    ...[...treesInUse(view)].map((hash) => treeContent(hash, 'of an earlier release')),
    ...[...imageUsers(view).keys()].map(imageContent),
  ];
  return [...Map.groupBy(all, ({ id }) => id).values()].flatMap((same) => {
    const services = [...new Set(same.flatMap((one) => one.services))];
    return same.slice(0, 1).map((first) => ({ ...first, services }));
  });
}

/** What a service needs to start: its trees, the pending seeds of its volumes, and its image if that is pushed. */
export function contentsOfService(view: StoreView, service: ServiceRow): readonly Content[] {
  const { name, task } = service.current.spec;
  const { trees = [], image = '', pushedImage = false } = task?.container ?? {};
  const seeds = slotUsesOf(view, service)
    .flatMap(({ uses }) => uses)
    .flatMap((use) => {
      const seed = pendingSeed(view, use.name);
      return seed === undefined ? [] : [treeContent(seed.id, `of volume ${use.name}`)];
    });
  return [
    ...trees.map(({ hash, target }) => treeContent(hash, `${name}:${target}`)),
    ...seeds,
    ...(pushedImage ? [imageContent(image)] : []),
  ].map((content) => ({ ...content, services: [name] }));
}

/** The nodes that can send a copy, unless they are down. */
export function holdersOfContent(view: StoreView, { kind, id }: Content): readonly NodeRow[] {
  if (kind === 'tree') {
    const row = view.row(Table.fileTrees, id);
    return row === undefined ? [] : holdersOfTree(view, row);
  }
  const ids = new Set(versionsWithId(view, id).flatMap(({ holders }) => holders));
  return [...ids].flatMap((nodeId) => view.node(asId<'node'>(nodeId)) ?? []);
}

/** The versions with this id, one for each tag that has it. */
export function versionsWithId(view: StoreView, id: string): readonly ImageVersion[] {
  return view
    .rowsBy(Table.pushedImages, imageIdKey(id))
    .flatMap(({ spec }) => spec.versions.filter(({ imageId }) => imageId === id));
}

function treeContent(id: string, name: string): Content {
  return { kind: 'tree', id, name, services: [] };
}

function imageContent(image: string): Content {
  const name = image.slice(0, image.lastIndexOf('@'));
  return { kind: 'image', id: digestOf(image), name, services: [] };
}

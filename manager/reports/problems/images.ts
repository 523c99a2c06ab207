import { canonicalTag, digestOf } from '../../../common/pure/images/image-reference.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { holdersOfContent } from '../../backups/cluster/rules/contents.ts';
import { nodesRunning } from '../../images/pushed/rules/image-users.ts';
import { lostImage } from '../../images/rules/lost-image.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { previousRevision } from '../../specs/services/previous-revision.ts';
import { isRestoring } from '../../store/cluster-restore.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { serviceSubject, type Finding, type ProblemSources } from './finding.ts';
import { isDown } from '../../store/node-status.ts';

/** Services whose pushed image, or that of their rollback, no node can provide. A restore reports its own gaps. */
export function missingImageFindings({ view }: ProblemSources): readonly Finding[] {
  if (view.rows(Table.pushedImages).length === 0 || isRestoring(view)) return [];
  return view
    .services()
    .filter(({ current }) => !current.spec.oneOff && lostImage(view, current.spec) === undefined)
    .flatMap((service) => findingOf(view, service) ?? []);
}

function findingOf(view: StoreView, service: ServiceRow): Finding | undefined {
  const { name } = service.current.spec;
  const subject = serviceSubject(service);
  const current = lossOf(view, service.current.spec);
  if (current !== undefined) {
    const { tag, cause, otherwise } = current;
    return {
      kind: 'image-missing',
      nodeIds: current.nodeIds,
      subject,
      cause: `${name} cannot start, because ${cause}`,
      remedy: `${otherwise}run "shoal deploy" in its project, or "shoal push ${tag}" and "shoal service update --image ${tag} ${name}"`,
    };
  }
  const target = previousRevision(service);
  const previous = target && lossOf(view, target.spec);
  if (previous === undefined) return undefined;
  return {
    kind: 'rollback-image-missing',
    nodeIds: previous.nodeIds,
    subject,
    cause: `${name} cannot be rolled back, because ${previous.cause}`,
    remedy: `${previous.otherwise}give up that version with "shoal service update ${name}", which changes nothing else`,
  };
}

interface Loss extends Pick<Finding, 'cause' | 'nodeIds'> {
  readonly tag: string;
  /** The start of a remedy, if a node that is down has the image. */
  readonly otherwise: string;
}

function lossOf(view: StoreView, { task }: ServiceSpec): Loss | undefined {
  if (task?.container?.pushedImage !== true) return undefined;
  const tag = canonicalTag(task.container.image);
  const id = digestOf(task.container.image);
  const holders = holdersOfContent(view, { kind: 'image', id, name: tag, services: [] });
  if (!holders.every(isDown) || nodesRunning(view, id).size > 0) return undefined;
  const image = `image ${tag} (${id.slice(7, 19)})`;
  if (holders.length === 0) return { tag, cause: `no node has ${image}`, otherwise: '' };
  const names = holders.map((node) => nodeName(node)).join(', ');
  const cause = `only nodes that are down have ${image}: ${names}`;
  return {
    tag,
    cause,
    otherwise: 'bring one of them back, or ',
    nodeIds: holders.map((node) => node.id),
  };
}

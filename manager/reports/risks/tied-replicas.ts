import { shortList } from '../../../common/pure/text/phrases.ts';
import { replicasOf } from '../../store/replicas.ts';
import { nodeMatcher } from '../../specs/nodes/constraint.ts';
import { homeName } from '../../volumes/rules/copies.ts';
import { homedRows } from '../../volumes/rules/gate.ts';
import { isBound } from '../../volumes/rules/mounts.ts';
import { isTiedOnlyByShipped } from '../../volumes/rules/shipped-copies.ts';
import { servicesWithMounts, slotUsesOf } from '../../volumes/rules/users.ts';
import { commonMounts } from '../../volumes/rules/databases/writers.ts';
import { serviceSubject } from '../problems/finding.ts';
import type { RiskFinding, RiskSources } from './finding.ts';
import { inComposeFile } from './remedies.ts';

/** Services whose replicas all run on one node only because a mount of shipped files lacks `:ro`. */
export function tiedReplicaRisks({ view }: RiskSources): readonly RiskFinding[] {
  return servicesWithMounts(view).flatMap((service) => {
    const { spec } = service.current;
    const replicas = replicasOf(service) ?? 0;
    if (replicas < 2 || !spec.task?.container?.trees.some(({ writable }) => writable)) return [];
    const [slot] = slotUsesOf(view, service);
    if (slot === undefined || !isTiedOnlyByShipped(view, slot)) return [];
    const rows = homedRows(view, slot.uses.filter(isBound));
    const [row] = rows;
    if (row === undefined) return [];
    const others = view.nodes().filter(({ id }) => id !== row.home.nodeId);
    if (!others.some(nodeMatcher(spec.task.placement?.constraints ?? []))) return [];
    const mounts = commonMounts(spec).filter(({ source }) => rows.some(({ id }) => id === source));
    const targets = shortList(mounts.map(({ target }) => target));
    return {
      kind: 'tied-replicas',
      subject: serviceSubject(service),
      instance: service.id,
      cause: `all ${replicas} replicas of service ${spec.name} would stop with ${homeName(view, row)}, which has their writable copy of ${targets}`,
      remedy: `if they only read those files, mount them with :ro for ${inComposeFile(view, spec) ?? `service ${spec.name}`}, and deploy it: the replicas can then run on any node`,
    };
  });
}

// The check of the engines' image stores. Pushed images move between the two kinds.
import { shortList } from '../../../common/pure/text/phrases.ts';
import type { DoctorFinding } from '../../../proto/http/doctor-report.ts';
import { eachNode, localOnly, onCluster, type Observation } from './observation.ts';

export function describeImageStores({ nodes }: Observation): string {
  const byStore = Map.groupBy(nodes, ({ inspection }) => inspection.value?.facts.imageStore ?? '');
  byStore.delete('');
  const text = 'pushed images suit the image store of every node';
  if (byStore.size < 2) return text;
  const kinds = [...byStore].map(
    ([store, group]) => `${store} on ${shortList(group.map(({ name }) => name))}`,
  );
  return `${text}, but their ids differ: ${kinds.join('; ')}`;
}

export function judgeImageStores(seen: Observation): DoctorFinding[] {
  if (seen.scope.kind !== 'cluster') return [onCluster(localOnly(seen.scope))];
  return eachNode(seen, () => []);
}

// The check of the engines' image stores. Pushed images move between the two kinds, except to a node of 0.2.0.
import type { HostFacts } from '../../../proto/gen/diagnosis.ts';
import { shortList } from '../../../proto/http/doctor-report.ts';
import {
  eachNode,
  localOnly,
  onCluster,
  warn,
  type Finding,
  type Observation,
} from './observation.ts';

/** A fresh engine uses the containerd image store from this version on. */
const containerdDefaultFrom = 29;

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

export function judgeImageStores(seen: Observation): Finding[] {
  if (seen.scope.kind !== 'cluster') return [onCluster(localOnly(seen.scope))];
  const stores = new Set(seen.nodes.map(({ inspection }) => likelyStore(inspection.value?.facts)));
  stores.delete('');
  return eachNode(seen, (facts) => {
    if (facts.tracesTraffic || stores.size < 2) return [];
    const message =
      'the nodes seem to mix the classic and the containerd image store, so "shoal push" can fail on this older release';
    return [warn(message, 'upgrade Shoal on it')];
  });
}

/** A node of 0.2.0 does not report its store, so its engine's default counts. */
function likelyStore(facts: HostFacts | undefined): string {
  if (facts === undefined || facts.engineVersion === '') return '';
  if (facts.tracesTraffic) return facts.imageStore;
  return Number.parseInt(facts.engineVersion, 10) >= containerdDefaultFrom
    ? 'containerd'
    : 'classic';
}

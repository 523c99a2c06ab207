import { swarmNodeLabel } from '../../../common/pure/docker/beside-swarm.ts';
import type { Node } from '../../../proto/http/docker-objects.ts';
import type { Image } from '../../../proto/http/docker-responses.ts';
import type { ClusterVolume } from '../../../proto/http/volumes.ts';
import { sortedPairs } from '../../render/text.ts';
import { getJson } from '../images/build/engine.ts';
import { apiPath } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { hostnameOf, readCluster, type Cluster, type Import } from './cluster.ts';
import type { Place } from './record.ts';

/** Both clusters at one moment. */
export interface Survey {
  readonly swarm: Cluster;
  readonly shoal: Cluster;
  readonly volumes: readonly ClusterVolume[];
  /** The paths that an image declares as volumes. Only the images on the manager's engine are known. */
  readonly imageVolumes: ReadonlyMap<string, readonly string[]>;
  /** The Shoal node on the same engine, by the id of the swarm's node. */
  readonly twins: ReadonlyMap<string, Node>;
}

export async function survey(run: Import, signal: AbortSignal): Promise<Survey> {
  const [swarm, shoal, volumes] = await Promise.all([
    readCluster(run.swarm, signal),
    readCluster(run.api, signal),
    readVolumes(run, signal),
  ]);
  const imageVolumes = new Map<string, readonly string[]>();
  for (const { Spec } of swarm.services) {
    const image = Spec.TaskTemplate.ContainerSpec?.Image;
    if (image === undefined || imageVolumes.has(image)) continue;
    const found = await getJson<Image>(
      run.swarm,
      apiPath('images', ...image.split('/'), 'json'),
      signal,
    );
    imageVolumes.set(
      image,
      sortedPairs(found?.Config?.Volumes).map(([path]) => path),
    );
  }
  return { swarm, shoal, volumes, imageVolumes, twins: twinsOf(shoal.nodes) };
}

export function readVolumes(run: Import, signal: AbortSignal): Promise<readonly ClusterVolume[]> {
  return callRoute(run, 'GET /shoal/volumes', { query: { size: false } }, signal);
}

/** A machine that has joined Shoal twice counts with the node that is ready. */
function twinsOf(nodes: readonly Node[]): ReadonlyMap<string, Node> {
  const twins = new Map<string, Node>();
  for (const node of nodes) {
    const id = node.Description.Engine?.Labels?.[swarmNodeLabel];
    if (id !== undefined && twins.get(id)?.Status.State !== 'ready') twins.set(id, node);
  }
  return twins;
}

export function placeOf({ twins }: Survey, swarmId: string | undefined): Place | undefined {
  const twin = twins.get(swarmId ?? '');
  return twin && { hostname: hostnameOf(twin), swarm: swarmId ?? '', shoal: twin.ID };
}

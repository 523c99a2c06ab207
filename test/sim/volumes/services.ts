import type { TaskRow } from '../../../manager/store/rows.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { FakeContainer } from '../../lib/fakes/engine/container.ts';
import { databases } from '../../walk/project.ts';

export const slotTemplate = '{{.Task.Slot}}';

/** The volumes that each service mounts. `app` ties its two together, and `indexer` shares one of them. */
export const mountsOf = {
  pg: ['data'],
  shard: [`shard-${slotTemplate}`],
  app: ['files', 'cache'],
  indexer: ['files'],
} as const;

export type VolumeServiceName = keyof typeof mountsOf;

/** Tells the checks which containers belong to a service with `per-node` slots. */
const perNode = 'LATER_SLOTS=per-node';

export interface VolumeService {
  readonly image: string;
  readonly generation: number;
  readonly replicas: number;
  readonly order: 'stop-first' | 'start-first';
  /** True if the service has the label `shoal.volumes=exclusive`, and not only the default. */
  readonly isLabelled: boolean;
  readonly constraints: readonly string[];
}

/** True if the service may be scaled although its volume's name lacks the slot. Its later slots write to other copies. */
export function hasPerNodeSlots(name: VolumeServiceName, { isLabelled }: VolumeService): boolean {
  return name === 'pg' && !isLabelled;
}

/** The volumes that a service ties to `volume`, itself included. */
export function tiedTo(volume: string): readonly string[] {
  const tied: readonly string[] = mountsOf.app;
  return tied.includes(volume) ? tied : [volume];
}

/** The names of the volumes that a container mounts. */
export function volumesOf({ body }: Readonly<FakeContainer>): readonly string[] {
  const mounts = body.HostConfig?.Mounts ?? [];
  return mounts.flatMap(({ Type, Source }) => (Type === 'volume' ? (Source ?? []) : []));
}

/** True if the container's slot must stay with its data. */
export function isExclusive(container: Readonly<FakeContainer>): boolean {
  const isPerNode = container.body.Env?.includes(perNode) && container.name.split('.')[1] !== '1';
  return volumesOf(container).length > 0 && isPerNode !== true;
}

/** True if the service mounts a volume, or its image declares one. */
export function hasVolumes({ task }: ServiceSpec): boolean {
  const { mounts = [], image = '' } = task?.container ?? {};
  return mounts.length > 0 || databases[image.split('@')[0]]?.volume !== undefined;
}

/** True if two tasks of a slot must never overlap. The replicas of a Compose site share their uploads. */
export function isOnlyWriter(spec: ServiceSpec): boolean {
  return hasVolumes(spec) && !spec.name.endsWith('_web');
}

/** The volumes at whose home a task must run. */
export function homedVolumes({
  revision,
  slot,
}: Pick<TaskRow, 'revision' | 'slot'>): readonly string[] {
  const isPerNode = revision.spec.task?.container?.env.includes(perNode) === true && slot !== 1;
  return isPerNode ? [] : mountedVolumes({ revision, slot });
}

export function mountedVolumes({
  revision,
  slot,
}: Pick<TaskRow, 'revision' | 'slot'>): readonly string[] {
  const mounts = revision.spec.task?.container?.mounts ?? [];
  return mounts.map(({ source }) => source.replace(slotTemplate, String(slot)));
}

/** Builds the JSON spec of a service as the docker CLI sends it. */
export function volumeServiceBody(name: VolumeServiceName, shape: VolumeService): object {
  const mounts = mountsOf[name].map((Source, index) => ({
    Type: 'volume',
    Source,
    Target: `/data${index}`,
  }));
  return {
    Name: name,
    Labels: {
      'shoal.backup.mode': 'stop',
      ...(shape.isLabelled && { 'shoal.volumes': 'exclusive' }),
    },
    TaskTemplate: {
      ContainerSpec: {
        Image: shape.image,
        Env: [`GENERATION=${shape.generation}`, ...(hasPerNodeSlots(name, shape) ? [perNode] : [])],
        Mounts: mounts,
        StopGracePeriod: 5e9,
      },
      RestartPolicy: { Condition: 'any', Delay: 1e9 },
      Placement: { Constraints: shape.constraints },
    },
    Mode: { Replicated: { Replicas: shape.replicas } },
    UpdateConfig: { Parallelism: 1, Monitor: 1e9, FailureAction: 'continue', Order: shape.order },
  };
}

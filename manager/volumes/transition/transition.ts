// The input and the findings of `checkTransition`.
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { PlannedService } from '../../../proto/http/stacks.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { ImagePaths } from '../../../proto/gen/objects.ts';
import type { QuestionId } from '../../../proto/http/plan-questions.ts';

/** A change to the services that use data. */
export interface Transition {
  /** An `update` changes one service outside a release, as scaling does. */
  readonly kind: 'deploy' | 'rollback' | 'automatic-rollback' | 'update' | 'move' | 'restore';
  /** The store before the change. */
  readonly view: StoreView;
  /** Empty for a service outside every stack. */
  readonly stack: string;
  /** True for a deploy with `--expires`, whose stack may not be stored as a preview yet. */
  readonly expires?: boolean | undefined;
  /** The source of each volume that `--data-from` fills. */
  readonly copied?: ReadonlyMap<string, string> | undefined;
  readonly services: readonly ServiceChange[];
  /** The services of the whole project, also those that a partial deploy leaves out. */
  readonly declared?: readonly string[] | undefined;
  /** The volumes that are moved or restored. */
  readonly volumes?: readonly string[];
  /** The paths that each image declares as a `VOLUME`. The default is what the stack's record knows. */
  readonly images?: ReadonlyMap<string, ImagePaths>;
}

export interface ServiceChange {
  /** The service's name in the Compose file. */
  readonly name: string;
  readonly id: string;
  readonly action: PlannedService['Action'];
  readonly before: ServiceRow | undefined;
  /** The new spec, or the current one of a service that is removed or left alone. */
  readonly spec: ServiceSpec;
  /** What the client has seen in the project. */
  readonly volumeFacts?:
    | {
        readonly isDeclared: boolean;
        readonly dataCopies: readonly string[];
        readonly databases: ReadonlyMap<string, string>;
      }
    | undefined;
  /** True if the service gets new tasks. */
  readonly restarts: boolean;
  /** True for a removed service that ends before its successor starts. */
  readonly leavesFirst?: boolean;
}

export type DataFinding = {
  readonly service: string;
  readonly text: string;
  /** The text names data that the service no longer sees. */
  readonly hidesData?: boolean;
} & (
  | { readonly effect: 'warn' }
  /** Only a second writer blocks an automatic rollback. */
  | { readonly effect: 'refuse'; readonly isSecondWriter?: boolean }
  /** Scripts pass `id` to `--accept`: never change its form. */
  | { readonly effect: 'ask'; readonly id: QuestionId }
);

export type Rule = (transition: Transition) => Iterable<DataFinding>;

/** The services that the transition gives a spec, changed or not. */
export function membersOf({ services }: Transition): readonly ServiceChange[] {
  return services.filter(({ action }) => action !== 'remove' && action !== 'orphan');
}

/** The paths that the spec's image declares as a `VOLUME`; undefined until a node has fetched it. */
export function declaredPaths(
  { images }: Transition,
  spec: ServiceSpec,
): readonly string[] | undefined {
  return images?.get(spec.task?.container?.image ?? '')?.paths;
}

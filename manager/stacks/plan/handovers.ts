import { attempt, isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { UpdateOrder, type Mount, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { isLive } from '../../store/task-state.ts';
import { asId } from '../../../common/pure/ids.ts';
import { withImageMounts } from '../../volumes/rules/slots.ts';
import type { StoreView } from '../../store/view.ts';
import { removeServiceChange, serviceNamed } from '../../controlapi/services/service.ts';
import type { PlanDraft } from './draft.ts';
import { VolumeLabel } from '../../../common/pure/labels/labels.ts';
import { isData, placeOf, writtenBy } from '../data/rules/data-record.ts';
import { overlaps } from '../data/rules/host-paths.ts';
import { isJobSpec } from '../../store/job.ts';
import {
  planService,
  type ServiceContext,
  type ServicePlan,
  type WantedService,
} from './service.ts';
import { heirsOf } from './routes.ts';
import { settingsOf } from '../../orchestrator/update/update-config.ts';
import { routeClaims } from '../../specs/routes/routes.ts';
import { stopsFirst } from '../../volumes/rules/mounts.ts';

/**
 * Plans services beside those that the project no longer has. A pruned service normally goes once
 * the release has succeeded. It goes before a service that takes over its port, VIP or data,
 * and before one that takes over its route but cannot run beside it.
 */
export class Handovers {
  /** The services that the project no longer has. */
  readonly others: ServicePlan[];
  readonly #stored: StoreView;

  constructor(draft: PlanDraft, stored: StoreView, others: readonly ServicePlan[]) {
    this.#stored = stored;
    this.others = [...others];
    // The members are admitted as if the hosts of the pruned services were free.
    const claims = others.flatMap(({ id, action }) =>
      action === 'remove' ? routeClaims(draft.view, id, []) : [],
    );
    if (claims.length > 0)
      draft.apply({ reason: '', reads: [], claims, ops: [], result: undefined });
  }

  plan(context: ServiceContext, wanted: WantedService): ServicePlan | ShoalError {
    const before = serviceNamed(this.#stored, wanted.spec.name)?.current.spec;
    const whole = (spec: ServiceSpec): ServiceSpec => withImageMounts(this.#stored, spec);
    for (const other of this.others) {
      const data = contestedData(whole(wanted.spec), before && whole(before), whole(other.spec));
      if (data === undefined && !sharePort(wanted.spec, other.spec)) continue;
      if (other.action === 'remove') this.#removeFirst(context.draft, other, wanted);
      else if (data && this.#stored.tasksOfService(asId<'service'>(other.id)).some(isLive)) {
        const message = `${other.name} is not in the project and still writes to ${data}: pass --prune, or set x-shoal.volumes to shared if both may write`;
        return new ShoalError('conflict', message);
      }
    }
    for (;;) {
      const plan = attempt(() => planService(context, wanted));
      if (!isShoalError(plan)) return plan;
      const holder = this.others.find(
        ({ action, dependsOn, spec }) =>
          action === 'remove' && dependsOn.length === 0 && plan.fields['holder'] === spec.name,
      );
      if (holder === undefined) return plan;
      this.#removeFirst(context.draft, holder, wanted);
    }
  }

  /**
   * Decides when the routes of the pruned services pass to the planned `members`.
   *
   * @param fits tells whether the members can run beside the services that stay until the verdict
   */
  passRoutes(draft: PlanDraft, members: readonly ServicePlan[], fits: () => boolean): void {
    let hasRoom: boolean | undefined;
    for (const [index, other] of this.others.entries()) {
      const heirs = heirsOf(this.#stored, other, members);
      if (heirs.length === 0 || other.action !== 'remove') continue;
      const starting = heirs.filter(({ action }) => action !== 'unchanged');
      const stays = starting.every(
        ({ spec }) =>
          !other.leavesFirst && mayOverlap(this.#stored, other.spec, spec) && (hasRoom ??= fits()),
      );
      const names = heirs.map(({ name }) => name);
      if (!stays) for (const heir of starting) this.#removeFirst(draft, other, heir);
      else if (!other.leavesFirst)
        this.others[index] = {
          ...other,
          heirs: names,
          changes: [`once its route has passed to ${shortList(names)}, without downtime`],
        };
    }
  }

  #removeFirst(draft: PlanDraft, { id }: ServicePlan, { name }: { readonly name: string }): void {
    const other = this.others.find((one) => one.id === id);
    if (other === undefined || other.dependsOn.some(({ Service }) => Service === name)) return;
    if (other.dependsOn.length === 0) draft.apply(removeServiceChange(draft.view, other.id));
    const successor = {
      Service: name,
      Condition: 'started',
      Required: false,
      Restart: false,
    } as const;
    const dependsOn = [...other.dependsOn, successor];
    const changes = [`before ${dependsOn.map(({ Service }) => Service).join(' or ')} starts`];
    this.others[this.others.indexOf(other)] = {
      ...other,
      dependsOn,
      changes,
      downtime: 'brief',
      leavesFirst: true,
    };
  }
}

/** Follows the order of an update from `old` to `next`. Two services that write the same data never overlap. */
function mayOverlap(view: StoreView, old: ServiceSpec, next: ServiceSpec): boolean {
  return (
    settingsOf(view, next, undefined).order === UpdateOrder.startFirst &&
    !stopsFirst(view, old) &&
    !writtenBy(next).some((mount) => isData(next, mount) && writes(old, mount))
  );
}

function writes(writer: ServiceSpec | undefined, mount: Mount): boolean {
  return writtenBy(writer).some((own) => overlaps(placeOf(own), placeOf(mount)));
}

function sharePort(one: ServiceSpec, other: ServiceSpec): boolean {
  const keysOf = ({ endpoint }: ServiceSpec): Set<string> =>
    new Set(
      endpoint?.ports.flatMap(({ publishedPort: port, protocol }) =>
        port ? `${port}/${protocol}` : [],
      ),
    );
  return !keysOf(one).isDisjointFrom(keysOf(other));
}

/** Names data that an exclusive service begins to write and `other` writes too, as after a database was renamed. */
function contestedData(
  spec: ServiceSpec,
  before: ServiceSpec | undefined,
  other: ServiceSpec,
): string | undefined {
  const isExclusive = spec.labels.get(VolumeLabel.policy) === 'exclusive';
  if (!isExclusive || isJobSpec(spec) || isJobSpec(other)) return undefined;
  return writtenBy(spec).find(
    (mount) => isData(spec, mount) && writes(other, mount) && !writes(before, mount),
  )?.source;
}

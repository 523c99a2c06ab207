import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import type { Mount, ServiceSpec } from '../../../proto/gen/specs.ts';
import { isLive } from '../../store/task-state.ts';
import { asId } from '../../../common/pure/ids.ts';
import { withImageMounts } from '../../volumes/rules/slots.ts';
import type { StoreView } from '../../store/view.ts';
import { removeServiceChange, serviceNamed } from '../services/service.ts';
import { attempt } from './draft.ts';
import { VolumeLabel } from '../../../common/pure/labels.ts';
import { isData, placeOf, writtenBy } from '../../releases/data-record.ts';
import { overlaps } from '../../releases/host-paths.ts';
import { isJobSpec } from '../../store/job.ts';
import {
  planService,
  type ServiceContext,
  type ServicePlan,
  type WantedService,
} from './plan-service.ts';

/**
 * Plans services beside those that the project no longer has. A pruned service normally goes once
 * the release has succeeded. It goes before a service that takes over its port, route, VIP or data.
 */
export class Handovers {
  /** The services that the project no longer has. */
  readonly others: ServicePlan[];
  readonly #stored: StoreView;

  constructor(stored: StoreView, others: readonly ServicePlan[]) {
    this.#stored = stored;
    this.others = [...others];
  }

  plan(context: ServiceContext, wanted: WantedService): ServicePlan | ShoalError {
    const before = serviceNamed(this.#stored, wanted.spec.name)?.current.spec;
    const whole = (spec: ServiceSpec): ServiceSpec => withImageMounts(this.#stored, spec);
    for (const other of this.others) {
      const data = contestedData(whole(wanted.spec), before && whole(before), whole(other.spec));
      if (data === undefined && !sharePort(wanted.spec, other.spec)) continue;
      if (other.action === 'remove') this.#removeFirst(context, other, wanted);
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
      this.#removeFirst(context, holder, wanted);
    }
  }

  #removeFirst({ draft }: ServiceContext, other: ServicePlan, { name }: WantedService): void {
    if (other.dependsOn.some(({ Service }) => Service === name)) return;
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
  const writes = (writer: ServiceSpec | undefined, mount: Mount): boolean =>
    writtenBy(writer).some((own) => overlaps(placeOf(own), placeOf(mount)));
  return writtenBy(spec).find(
    (mount) => isData(spec, mount) && writes(other, mount) && !writes(before, mount),
  )?.source;
}

// The course of a release that upgrades a PostgreSQL. `runUpgrade` does the work, and `nextReturn` takes it back.
import {
  ReturnPhase,
  type DatabaseReturn,
  type DatabaseUpgrade,
  type Release,
} from '../../../../proto/gen/objects.ts';
import type { ServiceProgress, UpgradeReport } from '../../../../proto/http/stacks.ts';
import { backupRepository, storedBackups } from '../../../backups/rules/backups.ts';
import type { Draft } from '../../../store/decider.ts';
import type { StoreView } from '../../../store/view.ts';
import type { Moment } from '../../release/rules/extensions.ts';
import type { PartProgress } from '../../release/rules/progress.ts';
import { isChanged, isMember, partsOf } from '../../rules/stack.ts';
import { upgradeOfPart } from './upgrades.ts';

export function upgradeIn(release: Release, serviceId: string): DatabaseUpgrade | undefined {
  return release.upgrades.find((one) => one.serviceId === serviceId);
}

/** Changes the service's upgrade, if it has one. */
export function withUpgrade(
  release: Release,
  serviceId: string,
  change: Partial<DatabaseUpgrade>,
): Release {
  const upgrades = release.upgrades.map((one) =>
    one.serviceId === serviceId ? { ...one, ...change } : one,
  );
  return { ...release, upgrades };
}

/** An upgrade goes first and alone, because a service that started meanwhile would fail without its database. */
export function inUpgradeOrder(
  { view, stack, release }: Moment,
  due: readonly PartProgress[],
): readonly PartProgress[] {
  const open = release.returns.filter(({ phase }) => phase !== ReturnPhase.returnDone);
  if (open.some(({ serviceId }) => upgradeIn(release, serviceId))) return [];
  const first = due.filter(({ part }) => !part.step && upgradeOfPart(view, stack, release, part));
  return [...new Set([...first, ...due])];
}

/** Makes the volume's scheduled backup due, because the earlier snapshots fit only the old version. */
export function backupAfterUpgrade(
  { view, release, nowMs }: Moment,
  serviceId: string,
): Pick<Draft, 'reads' | 'ops'> {
  const upgrade = upgradeIn(release, serviceId);
  const stored = upgrade && backupRepository(view) && storedBackups(view, upgrade.volume);
  if (!stored?.state.schedule) return { reads: [], ops: [] };
  return { reads: [stored.read], ops: [stored.put({ ...stored.state, dueAtMs: nowMs })] };
}

/** The other services are not judged meanwhile, so they only wait. */
export function servicesDuringUpgrade(
  view: StoreView,
  release: Release,
  { serviceId }: DatabaseReturn,
): readonly ServiceProgress[] {
  return partsOf(view, release)
    .filter(isMember)
    .map((part) => {
      const isUpgraded = part.spec.serviceId === serviceId;
      const State = isUpgraded ? 'starting' : 'waiting';
      const Message = isUpgraded ? 'its data is being upgraded' : '';
      return { Name: part.spec.name, Changed: isChanged(part), State, Message };
    });
}

export function upgradeReports(view: StoreView, release: Release): readonly UpgradeReport[] {
  const parts = partsOf(view, release);
  return release.upgrades
    .filter(({ endedAtMs }) => endedAtMs > 0)
    .map(({ serviceId, formerService, from, to, startedAtMs, endedAtMs }) => {
      const { name = '', stack = '' } =
        parts.find(({ spec }) => spec.serviceId === serviceId)?.spec ?? {};
      const DownSeconds = Math.ceil((endedAtMs - startedAtMs) / 1000);
      const RehearsalOf = formerService.startsWith(`${stack}_`) ? undefined : formerService;
      return { Service: name, From: from, To: to, DownSeconds, RehearsalOf };
    });
}

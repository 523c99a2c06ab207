// What a deploy and `stack keep` do to a stack's expiry.
import { attempt, invalid, isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import { newPreview, Table, type Preview } from '../../../proto/gen/objects.ts';
import { MountType, type ServiceSpec } from '../../../proto/gen/specs.ts';
import type { PlannedPreview } from '../../../proto/http/previews.ts';
import type { StackPlan } from '../../../proto/http/stacks.ts';
import type { Change } from '../../proposer/submit.ts';
import { isStored } from '../data/rules/data-record.ts';
import { isExpired, isVisiblePreview, previewView } from './rules/previews.ts';
import { volumesOfStack } from '../data/rules/stack-volumes.ts';
import { putReleases, readReleases, servicesOfStack } from '../rules/stack.ts';
import type { StoreView } from '../../store/view.ts';
import { localMountsOf } from '../../volumes/rules/mounts.ts';
import { rememberedVolumes, whyOutlasts } from '../../volumes/rules/previews.ts';

/** A deploy or a rollback. */
interface Deploy {
  readonly plan: StackPlan;
  readonly services: readonly { readonly spec: ServiceSpec }[];
  /** The value of `--expires`. */
  readonly lifetimeMs?: number | undefined;
}

/**
 * The stack's preview once the deploy has started; undefined for an ordinary stack.
 *
 * @param id becomes the id of a new preview
 * @throws ShoalError if the stack cannot become a preview
 */
export function nextPreview(
  view: StoreView,
  { plan: { Stack: name }, services, lifetimeMs }: Deploy,
  nowMs: number,
  id = '',
): Preview | undefined {
  const stack = view.row(Table.stacks, name);
  const { preview: old, history = [] } = stack?.releases ?? {};
  const isRunning = old !== undefined && history.length > 0;
  if (!isRunning && lifetimeMs === undefined) return undefined;
  if (!isRunning) checkNew(view, name, history.length);
  const preview = old ?? newPreview({ id });
  const known = stack && old ? rememberedVolumes(view, stack) : [];
  const specs = services.map(({ spec }) => spec);
  const priorVolumes = volumesOfStack(view, name, specs).filter((one) =>
    known.includes(one) ? preview.priorVolumes.includes(one) : isStored(view, one),
  );
  const incarnation = view.cluster()?.lifecycle.incarnation ?? 0;
  const asked = lifetimeMs === undefined ? {} : { lifetimeMs, incarnation };
  return { ...preview, ...asked, priorVolumes, deployedAtMs: Math.floor(nowMs) };
}

function checkNew(view: StoreView, name: string, releases: number): void {
  if (releases + servicesOfStack(view, name).length === 0) return;
  throw invalid(
    `the stack ${name} exists, and only a new stack can become a preview: choose another name, or leave out --expires`,
  );
}

/** Adds the stack's expiry to a plan, or the reason why it can have none. */
export function planWithPreview(view: StoreView, deploy: Deploy, nowMs: number): StackPlan {
  const { plan } = deploy;
  const stack = view.row(Table.stacks, plan.Stack);
  if (isExpired(stack)) return plan;
  const preview = attempt(() => nextPreview(view, deploy, nowMs));
  if (isShoalError(preview))
    return { ...plan, Unchanged: false, Errors: [...plan.Errors, { Message: preview.message }] };
  if (preview !== undefined) return { ...plan, Preview: shown(view, deploy, preview) };
  if (stack === undefined || !isVisiblePreview(view, stack)) return plan;
  const Message = `${plan.Stack} was a preview until its removal; without --expires, the new stack and its volumes stay`;
  return { ...plan, Warnings: [...plan.Warnings, { Message }] };
}

function shown(view: StoreView, { plan, services }: Deploy, preview: Preview): PlannedPreview {
  const specs = services.map(({ spec }) => spec);
  const own = volumesOfStack(view, plan.Stack, specs);
  const local = specs.flatMap(localMountsOf).map(({ name }) => name);
  const mounted = specs
    .flatMap(({ task }) => task?.container?.mounts ?? [])
    .flatMap(({ type, source }) => (type === MountType.volume && source !== '' ? source : []));
  const reasonOf = (name: string): string | undefined => {
    if (!own.includes(name)) return name.includes('{{') ? 'its name varies' : 'it is external';
    if (mounted.includes(name) && !local.includes(name)) return 'it has a driver or a device';
    return whyOutlasts(view, plan.Stack, preview, name);
  };
  const all = [...new Set([...own, ...mounted])].map((Name) => ({
    Name,
    Reason: reasonOf(Name) ?? '',
  }));
  return {
    ...previewView(view, preview),
    Volumes: all.filter(({ Reason }) => Reason === '').map(({ Name }) => Name),
    KeptVolumes: all.filter(({ Reason }) => Reason !== ''),
  };
}

/** Restarts the lifetime for a deploy that changes nothing else. */
export function renewChange(view: StoreView, deploy: Deploy, nowMs: number): Change<void> {
  const { Stack: name } = deploy.plan;
  return previewChange(view, name, 'previewRenew', () => nextPreview(view, deploy, nowMs));
}

/** Makes a preview an ordinary stack. */
export function keepChange(view: StoreView, name: string): Change<void> {
  return previewChange(view, name, 'previewKeep', () => undefined);
}

function previewChange(
  view: StoreView,
  name: string,
  format: 'previewRenew' | 'previewKeep',
  next: () => Preview | undefined,
): Change<void> {
  const stack = view.row(Table.stacks, name);
  if (stack?.releases.preview === undefined)
    throw new ShoalError('conflict', `the stack ${name} is no longer a preview`);
  if (isExpired(stack))
    throw new ShoalError('conflict', `the preview ${name} has expired, and its removal has begun`);
  const reads = [readReleases(stack)];
  const ops = [putReleases(stack, { preview: next() })];
  return { reason: reasonAs(format, name), reads, claims: [], ops, result: undefined };
}

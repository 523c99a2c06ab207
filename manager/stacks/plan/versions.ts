// Asks before a deploy or a rollback gives a database's data an image that is a one-way step away.
import {
  stepBetween,
  stepText,
  whyForbidden,
} from '../../../common/pure/volumes/database-versions.ts';
import { serverOfImage } from '../../../common/pure/volumes/databases.ts';
import { canonicalTag, digestOf } from '../../../common/pure/images/image-reference.ts';
import { Table, type DataRollback } from '../../../proto/gen/objects.ts';
import { planQuestion } from '../../../proto/http/plan-questions.ts';
import type { StackPlan } from '../../../proto/http/stacks.ts';
import type { Project } from '../../../proto/ports/stack-api.ts';
import { deadlines } from '../../deadlines.ts';
import { dataRecord, foreignRecords, isStored, versionOf } from '../data/rules/data-record.ts';
import {
  changesImage,
  databaseData,
  type DatabaseData,
  type KnownImages,
} from '../data/rules/database-changes.ts';
import { dataRollbackAdvice } from '../checkpoints/rules/advice.ts';
import { keptImageOf } from '../rollback/rules/kept-databases.ts';
import { imageOf } from '../../images/rules/image-fetch.ts';
import { allReleases, keptCheckpoints, partsOf } from '../rules/stack.ts';
import type { StoreView } from '../../store/view.ts';
import { withErrors } from './checked-plan.ts';
import { findStep } from './find-step.ts';
import type { Nodes } from './local-images.ts';
import type { ServicePlan } from './service.ts';
import type { Planned } from './plan.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { NodeJobParts } from '../../backups/repository/node-jobs.ts';
import { planUpgrade } from '../postgres-upgrade/plan-upgrade.ts';
import { copiedData, settledQuestions, upgradeOf } from '../postgres-upgrade/rules/upgrades.ts';

interface Change extends DatabaseData {
  readonly service: ServicePlan;
  /** The version that the client has found in an image that it has yet to push. */
  readonly built?: string | undefined;
  /** The stack from which `--data-from` copies the data. */
  readonly source?: string;
}

interface StepNote {
  readonly name: string;
  readonly text: string;
  readonly refusal: string | undefined;
  /** The questions about the service's mounts that the step makes needless. */
  readonly settles?: readonly string[];
  /** The step changes only a copy, and so needs no answer. */
  readonly isRehearsal?: boolean;
}

/** The plan's view of the nodes, which can also run their jobs. */
type JobNodes = Nodes & { readonly jobs: NodeJobParts };

/**
 * Adds the questions.
 * @param returning the volumes that a data rollback brings back with their version
 */
export async function withVersionQuestions(
  nodes: JobNodes,
  planned: Planned,
  {
    builtVersions,
    returning = [],
  }: Pick<Project, 'builtVersions'> & { readonly returning?: DataRollback['volumes'] | undefined },
): Promise<Planned> {
  const { view } = nodes;
  const { plan, copy } = planned;
  if (plan.Errors.length > 0) return planned;
  const record = [...dataRecord(view, plan.Stack), ...foreignRecords(view, plan.Stack)];
  const leaving = planned.services.flatMap((one) => (one.action === 'remove' ? one.spec.name : []));
  const [source = ''] = copy?.sources ?? [];
  const returned: string[] = [];
  const changes = planned.services.flatMap((service): Change | [] => {
    const spec = service.spec.oneOff ? serverOfOneOff(plan.Stack, service) : service.spec;
    if (!spec || !service.restarts) return [];
    const copied = copiedData(view, copy, spec);
    const data = copied || databaseData(view, record, spec, leaving);
    if (!data || (service.spec.oneOff && data.mount.isOfImage)) return [];
    if (returning.some(({ name }) => name === data.mount.volume)) {
      returned.push(...settledQuestions(service.name, data.mount));
      return [];
    }
    // The plan has the running image in place of one that is yet to be pushed.
    const built = service.pendingImage && builtVersions?.get(canonicalTag(imageOf(data.spec)));
    const isDue = service.pendingImage ? built : changesImage(view, data);
    return isDue ? { ...data, service, built, ...(copied && { source }) } : [];
  });
  const steps = (await Promise.all(changes.map((one) => notesOf(nodes, planned, one)))).flat();
  const settled = new Set([...returned, ...steps.flatMap(({ settles }) => settles ?? [])]);
  const Questions = plan.Questions.filter(({ ID }) => !settled.has(ID));
  return { ...planned, plan: withSteps({ ...plan, Questions }, steps) };
}

/** The service in whose place a one-off starts a database's server; undefined if it runs another program. */
function serverOfOneOff(stack: string, { name, spec }: ServicePlan): ServiceSpec | undefined {
  const { command = [], args = [] } = spec.task?.container ?? {};
  const words = [...command, ...args];
  if (words.length > 0 && !serverOfImage(imageOf(spec), words)) return undefined;
  return { ...spec, name: `${stack}_${name}`, mode: undefined, oneOff: undefined };
}

/** A step that cannot work is an error, and any other a question. */
function withSteps(plan: StackPlan, steps: readonly StepNote[]): StackPlan {
  const errors = steps.flatMap(({ name, refusal }) =>
    refusal ? { Service: name, Message: refusal } : [],
  );
  const allowed = steps.filter(({ refusal }) => !refusal);
  const asked = allowed.flatMap(({ name, text, isRehearsal }) =>
    isRehearsal ? [] : planQuestion(`major/${name}`, text),
  );
  const told = allowed.flatMap(({ text, isRehearsal }) => (isRehearsal ? { Message: text } : []));
  const Questions = [...plan.Questions, ...asked];
  return withErrors({ ...plan, Questions, Warnings: [...plan.Warnings, ...told] }, errors);
}

async function notesOf(nodes: JobNodes, planned: Planned, change: Change): Promise<StepNote[]> {
  const { view, signal } = nodes;
  const { service, source, built, mount } = change;
  const { name, spec } = service;
  const pull = { limitMs: deadlines.plannedPullMs, built };
  const found = await findStep(nodes, source ?? planned.plan.Stack, change, pull);
  const { step, images, unpulled, copy } = found;
  // A release compares the versions again once it has the image, and a one-off does not.
  if (!step) return spec.oneOff && unpulled ? [{ name, text: '', refusal: unpulled }] : [];
  const upgrade = spec.oneOff ? undefined : upgradeOf(view, images, change, step);
  if (typeof upgrade === 'object') {
    const { text, refusal } = await planUpgrade(
      nodes.jobs,
      name,
      { upgrade, data: change },
      signal,
    );
    const settles = settledQuestions(name, mount);
    return [{ name, text: text + pinAdvice(change), refusal, settles, isRehearsal: !!source }];
  }
  if (source) return [];
  const isDowngrade = step.kind === 'downgrade';
  const back = isDowngrade ? dataAdvice(view, planned, change, images) : pinAdvice(change);
  const advice = spec.oneOff ? ' To have a way back, add --checkpoint.' : back;
  const forbidden = whyForbidden(step, copy?.databaseVersion);
  const refusal = forbidden && isDowngrade ? forbidden + back : forbidden;
  const why = upgrade ? ` This release cannot do that, because ${upgrade}.` : '';
  return [{ name, text: stepText(name, step) + why + advice, refusal }];
}

/** Names the last checkpoint that the older version can read. */
function dataAdvice(
  view: StoreView,
  { plan }: Planned,
  { service, spec, mount }: Change,
  images: KnownImages,
): string {
  const stack = view.row(Table.stacks, plan.Stack);
  const fitting = (stack ? keptCheckpoints(stack.releases) : []).findLast((one) => {
    const { release: after, volumes } = one.checkpoint;
    const ran = allReleases(stack?.releases).find(({ number }) => number === after);
    const then = ran && partsOf(view, ran).find((part) => part.spec.name === service.name);
    const image =
      keptImageOf(stack, service.name, { after, before: one.number }) ??
      (then?.spec.service ? imageOf(then.spec.service) : '');
    const step = stepBetween(versionOf(images, image), versionOf(images, imageOf(spec)));
    const hasData =
      volumes.some(({ name }) => name === mount.volume) &&
      volumes.every(({ name }) => isStored(view, name));
    return hasData && (image === imageOf(spec) || step === 'none');
  });
  return fitting
    ? ` To return the whole stack and its data to that version, ${dataRollbackAdvice(view, plan.Stack, fitting)}.`
    : ' No checkpoint has the data of that version, so "shoal stack rollback --data" cannot return it.';
}

/** A tag that has moved no longer names the old image. */
function pinAdvice({ spec, mount }: Change): string {
  const old = mount.pinnedImage || mount.image;
  const hasMoved = canonicalTag(old) === canonicalTag(imageOf(spec)) && digestOf(old) !== '';
  return hasMoved ? ` To keep its version, give it the image ${old}.` : '';
}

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
import { dataRecord, isStored, versionOf } from '../data/rules/data-record.ts';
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

interface Change extends DatabaseData {
  readonly service: ServicePlan;
  /** The version that the client has found in an image that it has yet to push. */
  readonly built: string | undefined;
}

interface StepNote {
  readonly name: string;
  readonly text: string;
  readonly refusal: string | undefined;
}

/**
 * Adds the questions.
 * @param returning the volumes that a data rollback brings back with their version
 */
export async function withVersionQuestions(
  nodes: Nodes,
  planned: Planned,
  {
    builtVersions,
    returning = [],
  }: Pick<Project, 'builtVersions'> & { readonly returning?: DataRollback['volumes'] | undefined },
): Promise<Planned> {
  const { view } = nodes;
  const { plan } = planned;
  if (plan.Errors.length > 0) return planned;
  // The volume may come from another stack.
  const others = view.rows(Table.stacks).filter(({ id }) => id !== plan.Stack);
  const record = [
    ...dataRecord(view, plan.Stack),
    ...others.flatMap(({ memory }) => memory.data?.mounts ?? []),
  ];
  const leaving = planned.services.flatMap((one) => (one.action === 'remove' ? one.spec.name : []));
  const changes = planned.services.flatMap((service) => {
    const spec = service.spec.oneOff ? serverOfOneOff(plan.Stack, service) : service.spec;
    const data = spec && service.restarts ? databaseData(view, record, spec, leaving) : undefined;
    if (!data || returning.some(({ name }) => name === data.mount.volume)) return [];
    if (service.spec.oneOff && data.mount.isOfImage) return [];
    // The plan has the running image in place of one that is yet to be pushed.
    const built = service.pendingImage && builtVersions?.get(canonicalTag(imageOf(data.spec)));
    const isDue = service.pendingImage ? built : changesImage(view, data);
    return isDue ? { ...data, service, built } : [];
  });
  const found = await Promise.all(changes.map((one) => notesOf(nodes, planned, one)));
  const asked = found.flat();
  if (asked.length === 0) return planned;
  return { ...planned, plan: withSteps(plan, asked) };
}

/** The service in whose place a one-off starts a database's server; undefined if it runs another program. */
function serverOfOneOff(stack: string, { name, spec }: ServicePlan): ServiceSpec | undefined {
  const { command = [], args = [] } = spec.task?.container ?? {};
  const words = [...command, ...args];
  if (words.length > 0 && !serverOfImage(imageOf(spec), words)) return undefined;
  return { ...spec, name: `${stack}_${name}`, mode: undefined, oneOff: undefined };
}

/** A step that the product forbids is an error, and any other a question. */
export function withSteps(plan: StackPlan, steps: readonly StepNote[]): StackPlan {
  const errors = steps.flatMap(({ name, refusal }) =>
    refusal ? { Service: name, Message: refusal } : [],
  );
  const asked = steps.flatMap(({ name, refusal, text }) =>
    refusal ? [] : planQuestion(`major/${name}`, text),
  );
  return withErrors({ ...plan, Questions: [...plan.Questions, ...asked] }, errors);
}

async function notesOf(nodes: Nodes, planned: Planned, change: Change): Promise<StepNote[]> {
  const { name, spec } = change.service;
  const pull = { limitMs: deadlines.plannedPullMs, built: change.built };
  const { step, images, unpulled } = await findStep(nodes, planned.plan.Stack, change, pull);
  // A release compares the versions again once it has the image, and a one-off does not.
  if (!step) return spec.oneOff && unpulled ? [{ name, text: '', refusal: unpulled }] : [];
  const back =
    step.kind === 'downgrade' ? dataAdvice(nodes.view, planned, change, images) : pinAdvice(change);
  const advice = spec.oneOff ? ' To have a way back, add --checkpoint.' : back;
  return [{ name, text: stepText(name, step) + advice, refusal: whyForbidden(step) }];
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

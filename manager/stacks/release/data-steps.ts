// The leader keeps the record of a stack's data, and checks a release and its rollback against it.
import { ShoalError } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import {
  newStackData,
  PartAction,
  StepState,
  Table,
  type ImagePaths,
  type StackMemory,
} from '../../../proto/gen/objects.ts';
import { putMemory, stagingChange } from './staging.ts';
import type { ImageFetches } from '../../orchestrator/update/image-needs.ts';
import type { Draft } from '../../store/decider.ts';
import { homeOf, readOf } from '../../store/ops.ts';
import { stackKey, type PartRow, type StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { checkTransition } from '../../volumes/transition/check.ts';
import { backwardTransition, forwardTransition } from '../../volumes/transition/of-release.ts';
import type { DataFinding } from '../../volumes/transition/transition.ts';
import { currentData, knownImages } from '../data/rules/data-record.ts';
import { needsOfRelease } from '../../images/placement/rules/needed-fetches.ts';
import { faultWith } from './rules/progress.ts';
import { isChanged, partsOf, putRelease, putStep, readReleases, readStep } from '../rules/stack.ts';
import { noChange, type Scope } from './steps.ts';
import { stepText, whyForbidden } from '../../../common/pure/volumes/database-versions.ts';
import { databaseData, startsAfresh, stepOf } from '../data/rules/database-changes.ts';
import { databasesToKeep } from '../rollback/rules/kept-databases.ts';
import { loginsToKeep } from '../rollback/rules/kept-logins.ts';
import { unchangedBecause } from '../../../common/pure/stacks/unchanged-cause.ts';
import { imageOf } from '../../images/rules/image-fetch.ts';
import type { Stage } from './stages.ts';
import { upgradeIn } from '../postgres-upgrade/rules/progress.ts';
import {
  settledQuestions,
  upgradeOf,
  upgradeOfPart,
  whyMisplaced,
} from '../postgres-upgrade/rules/upgrades.ts';

/** Bounds what a rollback of many services adds to its verdict. */
const verdictLengthMax = 4000;

/** Brings the record up to date while no release is in progress. */
export function nextRecord(view: StoreView, stack: StackRow): Draft | undefined {
  if (stack.releases.isForCommands) return undefined;
  const data = currentData(view, stack);
  return data === stack.memory.data ? undefined : memoryDraft(stack, { data });
}

export function memoryDraft(stack: StackRow, change: Partial<StackMemory>): Draft {
  const { reason, claims, ops } = stagingChange([putMemory(stack, change)]);
  const memory = readOf({ ...homeOf.stackMemory, key: stack.id }, stack.specVersion);
  return { reason, claims, ops, reads: [readReleases(stack), memory] };
}

/** Before the first step: stores the volumes of the fetched images, and speaks against the release if they need a consent that it lacks. */
export function checkFetched(scope: Scope, fetches: ImageFetches | undefined): ReturnType<Stage> {
  const { view, stack, release } = scope;
  const needs = needsOfRelease(view, release).flatMap((one) => one.needs);
  const learned = [...(fetches?.declaredPaths(needs) ?? [])];
  if (learned.length === 0) return [];
  if (!stack.memory.data && learned.every(([, { paths }]) => paths.length === 0)) return [];
  const known = knownImages(view, stack.id);
  const keyOf = (one?: ImagePaths): string =>
    JSON.stringify([one?.paths, one?.pgdata, one?.database]);
  if (learned.some(([image, one]) => keyOf(known.get(image)) !== keyOf(one))) {
    const parts = view.rowsBy(Table.releaseParts, stackKey(stack.id));
    const used = new Set(parts.map(({ spec }) => spec.service && imageOf(spec.service)));
    const kept = new Map([...known.entries().filter(([image]) => used.has(image)), ...learned]);
    const images = [...kept.values()];
    return memoryDraft(stack, { data: newStackData({ ...currentData(view, stack), images }) });
  }
  const transition = forwardTransition(view, stack.id, release);
  // The plan has settled what does not depend on the images, with facts that only the client had.
  const settled = checkTransition({ ...transition, images: new Map() }).map(({ text }) => text);
  const answers = [...stack.releases.answers, ...needlessQuestions(scope)];
  const open = [...checkTransition(transition), ...unaskedSteps(scope)].filter(
    (one) => blocks(one, answers) && !settled.includes(one.text),
  );
  if (open[0] === undefined) return [];
  const fault = faultWith(open[0].service, unchangedBecause(causeOf(open)));
  const refuses = partsOf(view, release).filter(
    ({ spec }) => release.isScheduled && open.some(({ service }) => service === spec.name),
  );
  return [{ kind: 'fatal', fault, refuses }];
}

/** A database finds its data at its new path if the release upgrades that data, or brings it back. */
function needlessQuestions({ view, stack, release }: Scope): readonly string[] {
  return partsOf(view, release).flatMap((part) => {
    const { name, service, serviceId } = part.spec;
    const data = service && databaseData(view, stack.memory.data?.mounts ?? [], service);
    if (!data) return [];
    const isReturned = release.data?.volumes.some((one) => one.name === data.mount.volume);
    const upgrade = upgradeIn(release, serviceId) ?? upgradeOfPart(view, stack, release, part);
    return isReturned || upgrade ? settledQuestions(name, data.mount) : [];
  });
}

/** Names the first refusal, or else all questions with the flags that answer them. */
function causeOf(open: readonly DataFinding[]): string {
  const refusal = open.find(({ effect }) => effect === 'refuse');
  if (refusal) return `${refusal.service} cannot be released: ${refusal.text}`;
  const flags = open.flatMap((one) =>
    one.effect === 'ask' ? `--accept ${shellQuote(one.id)}` : [],
  );
  const texts = open
    .map(({ text }) => text)
    .join(' ')
    .slice(0, verdictLengthMax);
  return `${texts} To continue, repeat the command with ${flags.join(' ')}`;
}

/** The plan knows only the tags if a pull takes too long. */
function unaskedSteps({ view, stack, release }: Scope): readonly DataFinding[] {
  const images = knownImages(view, stack.id);
  const changed = partsOf(view, release).filter(isChanged);
  const leaving = changed.flatMap(({ spec }) =>
    spec.action === PartAction.partRemove ? `${stack.id}_${spec.name}` : [],
  );
  return changed.flatMap(({ spec: { name, service } }): DataFinding | [] => {
    const data = service && databaseData(view, stack.memory.data?.mounts ?? [], service, leaving);
    if (!data || release.data?.volumes.some((one) => one.name === data.mount.volume)) return [];
    const step = stepOf(images, data);
    if (typeof step === 'string') return [];
    if (startsAfresh(images, data, step)) return [];
    const upgrade = upgradeOf(view, images, data, step);
    const refusal = typeof upgrade === 'object' ? whyMisplaced(upgrade) : whyForbidden(step);
    if (refusal) return { effect: 'refuse', service: name, text: refusal };
    // The plan has settled what the tags tell, and may have seen that the files fit.
    if (typeof stepOf(new Map(), data) === 'object') return [];
    return { effect: 'ask', id: `major/${name}`, service: name, text: stepText(name, step) };
  });
}

/** Ends the rollback of the next database or login service that keeps its new spec, and says so in the verdict. */
export function nextKeeping({ view, stack, release, nowMs }: Scope): Draft | undefined {
  const { failure } = release;
  const [kept] = [databasesToKeep, loginsToKeep].flatMap((find) =>
    find(view, stack, release, nowMs),
  );
  if (!kept || !failure) return undefined;
  const keptImages = new Map(release.keptImages);
  for (const { spec } of kept.parts)
    keptImages.set(spec.name, spec.name === kept.name ? kept.image : '');
  // The cause may quote a task's output, which must come last.
  const cause = [...(failure.cause.length > verdictLengthMax ? [] : [kept.text]), failure.cause];
  const ops = [
    putRelease(stack, { ...release, keptImages, failure: { ...failure, cause: cause.join('; ') } }),
    ...kept.parts.map((part) => putStep(part, StepState.stepRestored)),
  ];
  return { ...noChange, reads: [readReleases(stack), ...kept.parts.map(readStep)], ops };
}

function blocks(finding: DataFinding, answers: readonly string[]): boolean {
  return finding.effect === 'ask' ? !answers.includes(finding.id) : finding.effect === 'refuse';
}

/**
 * Lets a step of a rollback add the data that it hides to the verdict.
 * @throws ShoalError `invalidSpec` if the step would start a second writer
 */
export function checkedStepBack(
  { view, stack, release }: Scope,
  part: PartRow,
  step: Draft,
): Draft {
  const findings = checkTransition(backwardTransition(view, stack.id, release)).filter(
    ({ service }) => service === part.spec.name,
  );
  const refusal = findings.find(({ effect }) => effect === 'refuse');
  if (refusal && part.before) throw new ShoalError('invalidSpec', refusal.text);
  const isUpgrade = upgradeIn(release, part.spec.serviceId) !== undefined;
  const hidden = findings
    .filter(({ hidesData }) => hidesData && !isUpgrade)
    .map(({ text }) => text);
  const { failure } = release;
  if (hidden.length === 0 || !failure || failure.cause.length > verdictLengthMax) return step;
  // The cause may quote a task's output, which must come last.
  const cause = [...hidden, failure.cause].join('; ');
  const verdict = putRelease(stack, { ...release, failure: { ...failure, cause } });
  return { ...step, ops: [...step.ops, verdict] };
}

// Asks before a deploy or a rollback gives a database's data an image that is a one-way step away.
import {
  isPostgresMajor,
  postgresGuide,
  stepBetween,
  stepText,
  unknownText,
} from '../../../common/pure/database-versions.ts';
import { serverOfImage } from '../../../common/pure/databases.ts';
import { canonicalTag, digestOf } from '../../../common/pure/image-reference.ts';
import {
  newImagePaths,
  Table,
  type DataRollback,
  type VolumeCopy,
} from '../../../proto/gen/objects.ts';
import { planQuestion } from '../../../proto/http/plan-questions.ts';
import type { PlanQuestion } from '../../../proto/http/stacks.ts';
import { imageFetchesClient } from '../../../proto/rpc/images.ts';
import { deadlines } from '../../deadlines.ts';
import {
  dataOfSpec,
  dataRecord,
  isStored,
  knownImages,
  versionOf,
} from '../../releases/data-record.ts';
import {
  changesImage,
  databaseData,
  isOfVersion,
  leavesDirectory,
  stepOf,
  versionOfFiles,
  type DatabaseData,
  type KnownImages,
} from '../../releases/database-changes.ts';
import { dataRollbackAdvice } from '../../releases/checkpoints/advice.ts';
import { keptImageOf } from '../../releases/kept-databases.ts';
import { fetchRequestOf, imageOf } from '../../specs/image-fetch.ts';
import { pinnedImage } from '../../specs/image-pin.ts';
import { allReleases, keptCheckpoints, partsOf } from '../../specs/stack.ts';
import { hasFeature } from '../../store/levels.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { copiesOf, homeNode, isReporting } from '../../volumes/rules/copies.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { unlessFailed } from '../images/unless-failed.ts';
import { askNodes } from '../volumes/survey.ts';
import type { Nodes } from './local-images.ts';
import type { ServicePlan } from './plan-service.ts';
import type { Planned } from './plan.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';

interface Change extends DatabaseData {
  readonly service: ServicePlan;
}

/** What the node with the data has answered. */
interface Facts {
  readonly images: KnownImages;
  readonly copy: VolumeCopy | undefined;
}

/**
 * Adds the questions.
 * @param returning the volumes that a data rollback brings back with their version
 */
export async function withVersionQuestions(
  nodes: Nodes,
  planned: Planned,
  { returning = [] }: { readonly returning?: DataRollback['volumes'] | undefined } = {},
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
    return service.pendingImage || changesImage(view, data) ? { ...data, service } : [];
  });
  const ask = async (change: Change): Promise<readonly PlanQuestion[]> => {
    const facts = await readFacts(nodes, plan.Stack, change);
    const question = questionOf(view, planned, change, facts);
    return question ? [question] : [];
  };
  const asked = (await Promise.all(changes.map(ask))).flat();
  if (asked.length === 0) return planned;
  const Message =
    'until every manager runs Shoal 0.7.0, a failed release returns a database to its old version, which may no longer read its data';
  const Warnings = [
    ...plan.Warnings,
    ...(hasFeature(view, 'databaseVersions') ? [] : [{ Message }]),
  ];
  return {
    ...planned,
    plan: { ...plan, Warnings, Questions: [...plan.Questions, ...asked] },
  };
}

/** The service in whose place a one-off starts a database's server; undefined if it runs another program. */
function serverOfOneOff(stack: string, { name, spec }: ServicePlan): ServiceSpec | undefined {
  const { command = [], args = [] } = spec.task?.container ?? {};
  const words = [...command, ...args];
  if (words.length > 0 && !serverOfImage(imageOf(spec), words)) return undefined;
  return { ...spec, name: `${stack}_${name}`, mode: undefined, oneOff: undefined };
}

function questionOf(
  view: StoreView,
  planned: Planned,
  change: Change,
  { images, copy }: Facts,
): PlanQuestion | undefined {
  const { name, pendingImage } = change.service;
  const [ofImages, next] = [stepOf(images, change), versionOf(images, imageOf(change.spec))];
  const unknown = (why: string): PlanQuestion =>
    planQuestion(`version/${name}`, unknownText(name, change.database, why));
  // The plan has the running image in place of one that is yet to be pushed.
  if (pendingImage) return unknown('its new image is not pushed yet');
  if (leavesDirectory(images, change) && change.mount.pgdata !== change.pgdata) return undefined;
  // The files know better than the last image, which may never have run on them.
  const files = versionOfFiles(view, images, change, copy);
  const ofFiles = stepBetween(files, next);
  const fitsFiles = isOfVersion(files, next);
  const step = typeof ofFiles === 'object' ? ofFiles : ofImages;
  if (step === 'none' || (fitsFiles && step !== 'unknown' && step.kind !== 'collation'))
    return undefined;
  if (step === 'unknown') return unknown('the version of an image is not known');
  if (change.service.spec.oneOff)
    return planQuestion(
      `major/${name}`,
      `${stepText(name, step)} To have a way back, add --checkpoint.`,
    );
  const back =
    step.kind === 'downgrade' ? dataAdvice(view, planned, change, images) : pinAdvice(change);
  if (step !== ofFiles || !isPostgresMajor(step) || mayConvert(view, planned, change))
    return planQuestion(`major/${name}`, stepText(name, step) + back);
  const text = `${name} has the data of ${files}, which ${next} cannot read. See ${postgresGuide}.`;
  return planQuestion(`major/${name}`, text + back);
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

/** True unless a known server starts on the files as they are: an image, an entrypoint or another service may run `pg_upgrade`. */
function mayConvert(view: StoreView, planned: Planned, { spec, mount }: Change): boolean {
  const { command = [], args = [] } = spec.task?.container ?? {};
  if (command.length > 0 || serverOfImage(imageOf(spec), args) === undefined) return true;
  return planned.services
    .filter((other) => other.restarts && other.spec.name !== spec.name)
    .some((other) => dataOfSpec(view, other.spec).some(({ volume }) => volume === mount.volume));
}

/** Has the node pull the new image. What it cannot tell in time is left to the tags. */
async function readFacts(nodes: Nodes, stack: string, change: Change): Promise<Facts> {
  const [{ view, signal }, { spec, mount, service }] = [nodes, change];
  const images = new Map(knownImages(view, stack));
  const node = nodeOfData(view, mount.volume);
  if (!node || service.pendingImage) return { images, copy: undefined };
  const read = async (image: string, reference: string, keepsCopy: boolean): Promise<void> => {
    if (images.get(image)?.database && digestOf(image) !== '') return;
    const request = { ...fetchRequestOf(view, spec), image: reference, keepsCopy };
    const deadlineMs = keepsCopy ? deadlines.formerImageMs : deadlines.plannedPullMs;
    const client = imageFetchesClient(nodes.channelTo(node.id));
    const found = await unlessFailed(client.fetchImage(request, { signal, deadlineMs }), signal);
    if (found)
      images.set(image, newImagePaths({ image, database: found.database, pgdata: found.pgdata }));
  };
  const query = { names: [mount.volume], measure: false, contents: true };
  const [answers] = await Promise.all([
    askNodes(nodes, change.database === 'PostgreSQL' ? [node] : [], query, signal),
    read(mount.image, mount.pinnedImage || pinnedImage(view, spec, mount.image), true),
    read(imageOf(spec), pinnedImage(view, spec), false),
  ]);
  const answer = answers.get(node.id);
  return { images, copy: typeof answer === 'object' ? answer[0]?.copy : undefined };
}

function nodeOfData(view: StoreView, volume: string): NodeRow | undefined {
  const row = volumeRow(view, volume);
  const holders = row ? [homeNode(view, row)] : copiesOf(view, volume).map(({ node }) => node);
  return holders.find(isReporting);
}

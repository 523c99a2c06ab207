// Plans `--data-from` and `--allow`. `withIsolation` then admits each service, and `fillCopy` brings the data.
import { volumeNameAt } from '../../../common/pure/volumes/image-volumes.ts';
import { withoutProxyMarks } from '../../../common/pure/stacks/proxy-marks.ts';
import {
  newKeptData,
  newStack,
  newStackCopy,
  newStackMemory,
  Table,
  type KeptData,
  type StackCopy,
} from '../../../proto/gen/objects.ts';
import { allowances } from '../../../proto/http/stacks.ts';
import type { Project, ProjectService } from '../../../proto/ports/stack-api.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { checkpointScope } from '../checkpoints/rules/scope.ts';
import { isStored } from '../data/rules/data-record.ts';
import { servicesOfStack, shortName, stackOf } from '../rules/stack.ts';
import { copyOf, lacks } from '../rules/stack-copy.ts';
import type { CopySource } from './copy-moment.ts';
import { copyRequest } from './copy-sources.ts';
import { hasFeature } from '../../store/levels.ts';
import { createOp, homeOf, putOp } from '../../store/ops.ts';
import { setHome } from '../../volumes/rules/changes.ts';
import { pendingSeed } from '../../volumes/rules/file-trees.ts';
import { imageVolumesOfSlot } from '../../volumes/rules/slots.ts';
import { slotsUsing, volumeRow } from '../../volumes/rules/users.ts';
import { findNode } from '../../controlapi/nodes/node.ts';
import type { PlanDraft } from './draft.ts';
import type { StoreView } from '../../store/view.ts';
import { saveCommand } from '../../backups/rules/unsaved-data.ts';
import { copyGuard, majorsOf } from '../../backups/volume-restore/version-guard.ts';
import { whyUnreadable } from '../../../common/pure/volumes/database-versions.ts';
import { restrictsAccess, routesOf } from '../../../common/pure/routes/service-routes.ts';
import { portsOf } from '../../specs/ports/port-addresses.ts';
import type { ServiceRow } from '../../store/rows.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';

/** Sets `draft.copy` to the stack's next record, and lets the plan's view have the data already. */
export function planCopy(draft: PlanDraft, project: Project, kept?: readonly CopySource[]): void {
  const { view, stack: id } = draft;
  const { allow = [] } = project;
  const old = copyOf(view, id);
  const { from, at } = copyRequest(view, id, project);
  if (project.oneOff !== undefined || (from === '' && allow.length === 0)) return;
  const refusal = whyRefused(draft, project, from, at);
  if (refusal !== undefined) return void draft.errors.push({ Message: refusal });
  const isFilled = old?.unfilled.size === 0;
  const sources = isFilled ? old.sources : [from, ...(copyOf(view, from)?.sources ?? [])];
  const allowed = [...new Set([...(old?.allowed ?? []), ...allow])];
  const isClosed = !allowed.includes('visitors') && hasFeature(view, 'privatePorts');
  if (isClosed && old?.isClosed === false && servicesOfStack(view, id).some(isVisited)) {
    const text = `Everyone can reach the data of ${from} in ${id}, and this release closes its unguarded routes and its ports. To keep them open, pass --allow visitors.`;
    draft.ask('close-copy', text);
  }
  const isQuiet = isFilled ? old.isQuiet : hasFeature(view, 'keptData');
  const copy = newStackCopy({ sources, allowed, isClosed, isQuiet, at });
  const barred = Object.entries(allowances).filter(([key]) =>
    key === 'visitors' ? isClosed : lacks(copy, key),
  );
  const limits = barred.map(([key, what]) => `; no ${what} until --allow ${key}`).join('');
  const holds = isFilled ? 'keeps its earlier' : 'gets a';
  const Message = `${id} ${holds} copy of the REAL data of ${from}, with the passwords in it${limits}`;
  draft.warnings.push({ Message });
  draft.copy = isFilled ? copy : { ...copy, ...planVolumes(draft, project, from, kept) };
  const row = view.row(Table.stacks, id);
  const memory = newStackMemory({ ...row?.memory, copy });
  draft.assume(
    row
      ? putOp({ ...homeOf.stackMemory, key: id }, { kind: 'stackMemory', value: memory })
      : createOp({ kind: 'stack', value: newStack({ id, memory }) }),
  );
}

/** True unless the plan changes what the copy may do. A copy of 0.7.0 that nobody can visit needs no release to close it. */
export function isSameCopy({ copy, stack }: PlanDraft, stored: StoreView): boolean {
  const old = copyOf(stored, stack);
  if (copy === undefined) return true;
  const closes = copy.isClosed !== old?.isClosed && servicesOfStack(stored, stack).some(isVisited);
  return copy.allowed.length === old?.allowed.length && !closes;
}

function isVisited({ current: { spec } }: ServiceRow): boolean {
  return !routesOf(spec).every(restrictsAccess) || portsOf(spec).length > 0;
}

function whyRefused(
  { view, stack }: PlanDraft,
  project: Project,
  from: string,
  at: string,
): string | undefined {
  const unknown = project.allow?.find((one) => !Object.hasOwn(allowances, one));
  if (unknown !== undefined)
    return `--allow takes ${Object.keys(allowances).join(', ')}, not "${unknown}"`;
  if (from === '') return `--allow is for a stack of --data-from, and ${stack} is none`;
  if (from === stack) return `give the copy its own name: "shoal deploy NAME --data-from ${from}"`;
  const old = copyOf(view, stack);
  // A pipeline repeats the command of a preview with each commit.
  const isRepeated = project.lifetimeMs !== undefined && from === old?.sources[0] && at === old.at;
  if (old?.unfilled.size === 0)
    return project.dataFrom && !isRepeated
      ? `${stack} already has data: leave out --data-from, or first run "shoal stack rm --volumes ${stack}"`
      : undefined;
  if (!hasFeature(view, 'privatePorts') && !project.allow?.includes('visitors'))
    return 'only a newer version of Shoal keeps a copy closed to visitors: upgrade all managers, or pass --allow visitors';
  if (servicesOfStack(view, stack).length > 0)
    return `the stack ${stack} exists, and --data-from starts only a new one: choose another name`;
  return at !== '' || servicesOfStack(view, from).length > 0
    ? undefined
    : `--data-from: ${from} is not deployed`;
}

/** Returns the source of each volume to fill. A new volume's home is that of its source. */
function planVolumes(
  draft: PlanDraft,
  project: Project,
  from: string,
  found: readonly CopySource[] | undefined,
): Pick<StackCopy, 'unfilled' | 'kept'> {
  const { view } = draft;
  const { volumes, omitted, obstacle } = checkpointScope(view, from);
  const refuse = (why: string): number => draft.errors.push({ Message: `--data-from: ${why}` });
  const pairs = new Map<string, string>();
  const kept: KeptData[] = [];
  const sources: readonly CopySource[] = found ?? (obstacle ? [] : volumes.map(newKeptData));
  const lacking = found
    ? volumes.filter(({ name }) => !found.some((one) => one.name === name))
    : [];
  const left = [...omitted, ...lacking].map(({ name }) => name);
  const specs = project.services.map(({ spec }) => spec);
  for (const { text, isDump, image = '', refusal: given, ...source } of sources) {
    const { name, nodeId, snapshot } = source;
    const own = counterpart(draft, project, from, name);
    const guard =
      own === undefined
        ? undefined
        : copyGuard(view, { name: own, from: name, sourceStack: from }, specs);
    const refusal = given ?? whyUnreadable(majorsOf(view, from, image), guard);
    if (own === undefined || pairs.has(own)) left.push(name);
    else if (hasData(draft, own)) refuse(`volume ${own} exists: remove it, or choose another name`);
    else if (refusal) refuse(refusal);
    else if (isDump)
      refuse(
        `the snapshot of ${name} is a dump, which a copy cannot start from: choose one with files, or save the dump with "shoal volume dump ${shellQuote(name)} ${snapshot.slice(0, 8)}"`,
      );
    else {
      const node = findNode(view, nodeId);
      pairs.set(own, name);
      draft.assume(setHome(view, own, node, view.clusterMs));
      const save = saveCommand(view, name)
        ? '. If its server cannot save first, the copy lacks the writes since its last save'
        : '';
      const how = text
        ? `from ${text}`
        : `${found ? 'as it is now, ' : ''}with a short pause${save}`;
      const Message = `${name} is copied to ${own} on ${nodeName(node)}, ${how}`;
      draft.warnings.push({ Message });
      if (text) kept.push(source);
    }
  }
  if (left.length > 0) draft.warnings.push({ Message: `not copied: ${left.join(', ')}` });
  if (pairs.size + draft.errors.length === 0)
    refuse(obstacle || `${from} has no data of its own that this project mounts`);
  return { unfilled: pairs, kept };
}

/** What a failed attempt has copied does not count, because no task has run on it. */
function hasData({ view, stack }: PlanDraft, name: string): boolean {
  const isLeftOver = copyOf(view, stack) && volumeRow(view, name)?.operation?.source;
  if (slotsUsing(view, name).length > 0 || pendingSeed(view, name)) return true;
  return isStored(view, name) && !isLeftOver;
}

/** The project's volume with the same key, or else the one at the same path of the same service. */
function counterpart(
  { view, stack }: PlanDraft,
  { services }: Project,
  from: string,
  name: string,
): string | undefined {
  const isOwn = (volume: string | undefined): boolean =>
    services.some(({ spec }) =>
      spec.task?.container?.mounts.some(
        (one) =>
          one.source === volume &&
          one.volumeDriverOptions.size === 0 &&
          stackOf({ labels: one.volumeLabels }) === stack,
      ),
    );
  const byKey = stack + name.slice(from.length);
  if (name.startsWith(`${from}_`) && isOwn(byKey)) return byKey;
  for (const { service, slot } of slotsUsing(view, name)) {
    const theirs = service.current.spec;
    const spec = services.find((one) => one.name === shortName(from, theirs))?.spec;
    const ofImage = imageVolumesOfSlot(view, theirs, slot).find((one) => one.name === name);
    const place = ofImage ?? theirs.task?.container?.mounts.find(({ source }) => source === name);
    const own = spec?.task?.container?.mounts.find(
      ({ target }) => target === place?.target,
    )?.source;
    if (own !== name && isOwn(own)) return own;
    if (spec && ofImage && !own) return volumeNameAt(`${spec.name}.${slot}`, ofImage.target);
  }
  return undefined;
}

/** Takes a copy's services off the external networks, and hides them from the proxies there. */
export function withoutExternal(view: StoreView, stack: string, project: Project): Project {
  const isNewCopy = project.dataFrom && project.dataFrom !== stack;
  const allowed = copyOf(view, stack)?.allowed ?? (isNewCopy ? [] : ['networks']);
  if ([...allowed, ...(project.allow ?? [])].includes('networks')) return project;
  const external = new Set(project.networks.flatMap(({ name, spec }) => (spec ? [] : name)));
  const services = project.services.map(({ spec, groupFacts: facts, ...rest }): ProjectService => {
    const networks = spec.task?.networks.filter(({ target }) => !external.has(target)) ?? [];
    const container = spec.task?.container && withoutProxyMarks(spec.task.container);
    const Links = facts?.Links.filter(({ Network = '' }) => !external.has(Network)) ?? [];
    const task = spec.task && { ...spec.task, networks, container };
    return {
      ...rest,
      spec: withoutProxyMarks({ ...spec, task }),
      groupFacts: facts && { ...facts, Links },
    };
  });
  return { ...project, services, networks: project.networks.filter(({ spec }) => spec) };
}

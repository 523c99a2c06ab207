import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { VolumeApi, VolumeQuery, VolumeRequest } from '../../../proto/ports/volume-api.ts';
import type { VolumeProblem } from '../../../proto/http/volume-problem.ts';
import type {
  ClusterVolume,
  CopyRemoval,
  DrainedVolume,
  HomeChange,
  VolumeRemoval,
} from '../../../proto/http/volumes.ts';
import type {
  CancelledRestore,
  UndoRequest,
  UndoResponse,
} from '../../../proto/http/volume-restores.ts';
import { activeOperation } from '../rules/changes.ts';
import { cleanPath, describeVolume } from '../rules/policy.ts';
import { slotUsesOf, volumeRow } from '../rules/users.ts';
import { volumeProblems } from '../../reports/problems/volume-problems.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';
import type { StoreView } from '../../store/view.ts';
import { findNode } from '../../controlapi/nodes/node.ts';
import { findService } from '../../controlapi/services/service.ts';
import { changeHome } from './change-home.ts';
import { drainedVolumes } from './drained-volumes.ts';
import { pruneVolumes } from './prune-volumes.ts';
import { removeVolume } from './remove-volume.ts';
import { surveyVolume, surveyVolumes } from './survey.ts';
import { undoRestore } from '../../backups/volume-restore/undo-restore.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { submitAnyway } from '../../proposer/submit.ts';
import { ownsVolume } from '../../stacks/plan/rules/owners.ts';
import { freshView } from '../../controlapi/fresh-view.ts';
import { foreignNameMask } from '../../access/scope/masks.ts';
import { withMasked } from '../../access/stack-tokens/scoped-releases.ts';
import { volumeProblemsFor, withOwnServices } from '../../access/stack-tokens/scoped-reports.ts';
import { viewFor } from '../../access/scope/scoped-view.ts';
import { cancelChange } from './cancel.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';

/** The use cases of `shoal volume` that neither move nor back up data. */
export class VolumeControl implements VolumeApi {
  readonly #parts: ControlParts;

  constructor(parts: ControlParts) {
    this.#parts = parts;
  }

  async list(
    context: RequestContext,
    { measure, service }: VolumeQuery & { readonly service?: string | undefined },
  ): Promise<readonly ClusterVolume[]> {
    const view = await freshView(this.#parts, context);
    const slots =
      service === undefined
        ? undefined
        : slotUsesOf(view, findService(viewFor(view, context), service));
    const names = slots && [...new Set(slots.flatMap(({ uses }) => uses.map(({ name }) => name)))];
    const all = await surveyVolumes(
      this.#parts,
      { names, measure, withKept: true },
      context.signal,
    );
    return all
      .filter(({ Name }) => ownsVolume(view, context.scope, Name))
      .map((volume) => volumeFor(view, context, volume));
  }

  async inspect(context: RequestContext, name: string, query: VolumeQuery): Promise<ClusterVolume> {
    const view = await freshView(this.#parts, context);
    const wanted = { ...query, name: cleanPath(name), withKept: true };
    if (!ownsVolume(view, context.scope, wanted.name))
      throw new ShoalError('notFound', `${describeVolume(wanted.name)} not found`);
    const { volume } = await surveyVolume(this.#parts, wanted, context.signal);
    return volumeFor(view, context, volume);
  }

  async problems(
    context: RequestContext,
    { measure }: VolumeQuery,
  ): Promise<readonly VolumeProblem[]> {
    const view = await freshView(this.#parts, context);
    const all = volumeProblems(view, clusterNowMs(view, this.#parts.wallMs()));
    const problems = volumeProblemsFor(view, context, all);
    if (!measure) return problems;
    const names = problems.filter(isChoice).map(({ Volume }) => Volume);
    const volumes = await surveyVolumes(
      this.#parts,
      { names, measure, withKept: true },
      context.signal,
    );
    return problems.map((problem) =>
      isChoice(problem)
        ? { ...problem, Copies: volumes.find(({ Name }) => Name === problem.Volume)?.Copies }
        : problem,
    );
  }

  async drainProgress(
    context: RequestContext,
    nodeRef: string,
    keep: boolean | undefined,
  ): Promise<readonly DrainedVolume[]> {
    const view = await freshView(this.#parts, context);
    const volumes = drainedVolumes(view, findNode(view, nodeRef), keep);
    const names = volumes
      .filter(
        ({ Name, Fate }) =>
          Fate !== 'stays' && activeOperation(volumeRow(view, Name)) !== undefined,
      )
      .map(({ Name }) => Name);
    const busy = await surveyVolumes(this.#parts, { names, measure: false }, context.signal);
    return volumes.map((each) => ({ ...each, Busy: busy.find(({ Name }) => Name === each.Name) }));
  }

  async remove(context: RequestContext, request: VolumeRequest): Promise<VolumeRemoval> {
    await freshView(this.#parts, context);
    return await removeVolume(this.#parts, context, { ...request, name: cleanPath(request.name) });
  }

  async prune(
    context: RequestContext,
    request: { readonly names: readonly string[]; readonly dryRun: boolean },
  ): Promise<CopyRemoval> {
    await freshView(this.#parts, context);
    return await pruneVolumes(this.#parts, context, request);
  }

  async adopt(context: RequestContext, request: VolumeRequest): Promise<HomeChange> {
    await freshView(this.#parts, context);
    return await changeHome(this.#parts, context, { ...request, name: cleanPath(request.name) });
  }

  recover(
    context: RequestContext,
    request: VolumeRequest & { readonly from: 'stale' | 'empty' },
  ): Promise<HomeChange> {
    return this.adopt(context, request);
  }

  async undoRestore(context: RequestContext, request: UndoRequest): Promise<UndoResponse> {
    await freshView(this.#parts, context);
    return await undoRestore(this.#parts, context, request);
  }

  async cancel(
    context: RequestContext,
    name: string,
    kind: 'restore' | 'backup',
  ): Promise<CancelledRestore> {
    await freshView(this.#parts, context);
    const [row] = await submitAnyway(this.#parts, context, (view) =>
      cancelChange(view, name, kind, this.#parts.wallMs()),
    );
    return { HasHome: row?.home.nodeId !== '' };
  }
}

/** True when a person has to compare the volume's copies. */
function isChoice({ Kind }: VolumeProblem): boolean {
  return Kind === 'needs-adoption' || Kind === 'diverged';
}

/** What an operation waits for may belong to another stack. */
function volumeFor(view: StoreView, context: RequestContext, volume: ClusterVolume): ClusterVolume {
  const { scope } = context;
  const { Operation } = volume;
  if (!scope || !Operation) return withOwnServices(view, context, volume);
  const Notes = Operation.Notes?.map(foreignNameMask({ view, scope }));
  const masked = withMasked(view, context, { ...Operation, Notes }, 'Awaits', 'Error');
  return withOwnServices(view, context, { ...volume, Operation: masked });
}

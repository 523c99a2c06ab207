import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import { actorName } from '../../../common/ports/identity.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import type { RiskApi } from '../../../proto/ports/risk-api.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { unlessCode } from '../../../common/run/failures.ts';
import { Slicer } from '../../../common/run/slicer.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import { newAcceptedRisk, newRiskAcceptance, Table } from '../../../proto/gen/objects.ts';
import type { Risk } from '../../../proto/http/risks.ts';
import type { RiskFinding } from '../risks/finding.ts';
import { findRisks, riskView } from '../risks/risk-list.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';
import { createOp, deleteOp, homeOf, putOp } from '../../store/ops.ts';
import { readAcceptance } from '../../volumes/rules/acceptances.ts';
import type { StoreView } from '../../store/view.ts';
import { reasonWith } from '../timeline/reasons.ts';
import { submitChange, type SubmitParts } from '../../proposer/submit.ts';

/** How many acceptances stay although their risk is absent, as it is while a service is stopped. */
const dormantMax = 1000;

interface RiskParts extends SubmitParts {
  readonly ca: { readonly clock: Clock };
  readonly wallMs: () => number;
}

/** Lists risks and stores their acceptance, on one manager. */
export class RiskControl implements RiskApi {
  readonly #parts: RiskParts;
  readonly #slicer: Slicer;

  constructor(parts: RiskParts) {
    this.#parts = parts;
    this.#slicer = new Slicer(parts.ca.clock);
  }

  async list({ signal }: RequestContext): Promise<readonly Risk[]> {
    await unlessCode('lostQuorum', this.#parts.proposer.barrier(signal));
    return Array.from(await this.#find(signal), ([id, one]) => riskView(this.#view, id, one));
  }

  async accept(context: RequestContext, refs: readonly string[]): Promise<readonly string[]> {
    await this.#parts.proposer.barrier(context.signal);
    const found = await this.#find(context.signal);
    const ids = select([...found.keys()], refs, 'risk');
    await this.#write(context, 'risk accept', ids, (id, isStored) => {
      const spec = newRiskAcceptance({
        instance: found.get(id)?.instance ?? '',
        actor: actorName(context.actor),
      });
      return isStored
        ? [putOp({ ...homeOf.riskAcceptance, key: id }, { kind: 'riskAcceptance', value: spec })]
        : [createOp({ kind: 'acceptedRisk', value: newAcceptedRisk({ id, spec }) })];
    });
    const dormant = this.#storedIds().filter((id) => !found.has(id));
    await this.#write(context, 'risk unaccept', dormant.slice(dormantMax), removal);
    return ids;
  }

  async unaccept(context: RequestContext, refs: readonly string[]): Promise<readonly string[]> {
    await this.#parts.proposer.barrier(context.signal);
    const ids = select(this.#storedIds(), refs, 'accepted risk');
    await this.#write(context, 'risk unaccept', ids, removal);
    return ids;
  }

  get #view(): StoreView {
    return this.#parts.proposer.view;
  }

  /** The newest first. */
  #storedIds(): readonly string[] {
    return this.#view
      .rows(Table.acceptedRisks)
      .toSorted((left, right) => right.specVersion - left.specVersion)
      .map(({ id }) => id);
  }

  #find(signal: AbortSignal): Promise<ReadonlyMap<string, RiskFinding>> {
    const nowMs = clusterNowMs(this.#view, this.#parts.wallMs());
    return this.#slicer.run(findRisks(this.#view, nowMs), signal);
  }

  async #write(
    context: RequestContext,
    action: string,
    ids: readonly string[],
    opsOf: (id: string, isStored: boolean) => readonly Op[],
  ): Promise<void> {
    for (let at = 0; at < ids.length; at += limits.deciderChunkOps) {
      const chunk = ids.slice(at, at + limits.deciderChunkOps);
      await submitChange(this.#parts, context, (view) => ({
        reason: reasonWith(action, shortList(chunk)),
        reads: chunk.map((id) => readAcceptance(view, id)),
        claims: [],
        ops: chunk.flatMap((id) => opsOf(id, view.row(Table.acceptedRisks, id) !== undefined)),
        result: undefined,
      }));
    }
  }
}

function removal(id: string, isStored: boolean): readonly Op[] {
  return isStored ? [deleteOp(Table.acceptedRisks, id)] : [];
}

function select(ids: readonly string[], refs: readonly string[], noun: string): readonly string[] {
  if (refs.length === 0) throw new ShoalError('invalidArgument', 'IDs must name at least one risk');
  const selected = [...new Set(refs)].flatMap((ref) => {
    const matches = ids.filter((id) => id === ref || id.split(':')[0] === ref);
    if (matches.length > 0) return matches;
    throw new ShoalError(
      'notFound',
      `no ${noun} has the id or kind ${JSON.stringify(ref)}: see "shoal risk ls"`,
    );
  });
  return [...new Set(selected)];
}

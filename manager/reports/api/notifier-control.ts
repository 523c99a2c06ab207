import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { NotifierApi } from '../../../proto/ports/notifier-api.ts';
import { invalid, refused, ShoalError } from '../../../common/pure/errors.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import {
  Facet,
  newNotifier,
  newNotifierSpec,
  newNotifierState,
  newNotifierTest,
  Table,
} from '../../../proto/gen/objects.ts';
import {
  notifierTypes,
  type NewNotifier,
  type NotifierInfo,
  type NotifierRequest,
  type NotifierSettings,
} from '../../../proto/http/notifiers.ts';
import { currentRow, stateWrite } from '../notify/state.ts';
import { isRehearsal } from '../../store/cluster-restore.ts';
import { createOp, deleteOp, homeOf, putOp, readOf } from '../../store/ops.ts';
import type { NotifierRow } from '../../store/tables/notifiers.ts';
import type { StoreView } from '../../store/view.ts';
import { submitAnyway, submitChange, type SubmitParts } from '../../proposer/submit.ts';
import type { CaParts } from '../../controlapi/cluster/ca-update.ts';
import { originOf, withSettings } from './notifier-settings.ts';

const notifiersMax = 10;

interface NotifierParts extends SubmitParts {
  readonly ca: Pick<CaParts, 'clock' | 'entropy'>;
}

/** The use cases of notifiers on one manager. Errors repeat no invalid input, because a URL may be in the wrong field. */
export class NotifierControl implements NotifierApi {
  readonly #parts: NotifierParts;

  constructor(parts: NotifierParts) {
    this.#parts = parts;
  }

  async add(context: RequestContext, request: NotifierRequest): Promise<NewNotifier> {
    const { Name: id, Type: type, Hold = '' } = request;
    checkName(id);
    if (!notifierTypes.some((known) => known === type))
      throw invalid(`the type must be one of ${notifierTypes.join(', ')}`);
    const signingKey = type === 'json' ? this.#parts.ca.entropy.bytes(32) : new Uint8Array();
    const spec = withSettings(newNotifierSpec({ type, signingKey }), { ...request, Hold });
    await submitChange(this.#parts, context, (view) => {
      if (view.row(Table.notifiers, id) !== undefined)
        throw new ShoalError(
          'conflict',
          `notifier ${id} exists: change it with "shoal notify update", or choose another name`,
        );
      if (view.rows(Table.notifiers).length >= notifiersMax) {
        throw new ShoalError(
          'limitExceeded',
          `the cluster has ${notifiersMax} notifiers, which is the limit: remove one first`,
        );
      }
      const state = newNotifierState({ releasesAfterMs: view.clusterMs });
      return {
        reason: reasonAs('notifier', id, 'was added'),
        reads: [readOf({ table: Table.notifiers, key: id, facet: Facet.row }, 0)],
        claims: [],
        ops: [createOp({ kind: 'notifier', value: newNotifier({ id, spec, state }) })],
        result: undefined,
        needsFreshView: true,
      };
    });
    const SigningSecret = type === 'json' ? `whsec_${signingKey.toBase64()}` : undefined;
    const IsLimited = spec.events.length + spec.stacks.length > 0 || undefined;
    return { Name: id, SigningSecret, IsLimited };
  }

  update(context: RequestContext, name: string, settings: NotifierSettings): Promise<void> {
    return submitChange(this.#parts, context, (view) => {
      const { id, spec, specVersion } = findNotifier(view, name);
      const facet = { ...homeOf.notifierSpec, key: id };
      return {
        reason: reasonAs('notifier', id, 'was updated'),
        reads: [readOf(facet, specVersion)],
        claims: [],
        ops: [putOp(facet, { kind: 'notifierSpec', value: withSettings(spec, settings) })],
        result: undefined,
      };
    });
  }

  async list({ signal }: RequestContext): Promise<readonly NotifierInfo[]> {
    const { proposer } = this.#parts;
    await proposer.barrier(signal);
    return proposer.view.rows(Table.notifiers).map(({ id, spec, state }) => ({
      Name: id,
      Type: spec.type,
      Origin: originOf(spec.url),
      ...(spec.type === 'email' && { From: spec.mailFrom, To: spec.mailTo }),
      HoldSeconds: spec.holdMs / 1000,
      ...(spec.events.length > 0 && { Events: spec.events }),
      ...(spec.stacks.length > 0 && { Stacks: spec.stacks }),
      Queued: state.queue.length,
      Error: state.error,
    }));
  }

  remove(context: RequestContext, name: string): Promise<void> {
    return submitAnyway(this.#parts, context, (view) => {
      const { id, rowVersion } = findNotifier(view, name);
      return {
        reason: reasonAs('notifier', id, 'was removed'),
        reads: [readOf({ table: Table.notifiers, key: id, facet: Facet.row }, rowVersion)],
        claims: [],
        ops: [deleteOp(Table.notifiers, id)],
        result: undefined,
      };
    });
  }

  /** The request goes through the store, so that the leader sends the test as it sends every message. */
  async test(context: RequestContext, name: string): Promise<void> {
    const { proposer, newSetId, ca } = this.#parts;
    const test = newNotifierTest({ id: `msg_${newSetId()}` });
    const tested = await submitChange(this.#parts, context, (view) => {
      const row = findNotifier(view, name);
      if (isRehearsal(view)) throw refused('this cluster is a rehearsal, so it calls no notifier');
      return {
        ...stateWrite(row, reasonAs('notifierTest', name), { test }),
        claims: [],
        result: row,
      };
    });
    await proposer.barrier(context.signal);
    for (; ; await ca.clock.sleep(100, context.signal)) {
      // If a later test has replaced this one, its result counts for both.
      const latest = currentRow(proposer.view, tested)?.state.test;
      if (latest === undefined) throw new ShoalError('notFound', `notifier ${name} was removed`);
      if (latest.error !== '')
        throw new ShoalError('unavailable', `the test of notifier ${name} failed: ${latest.error}`);
      if (latest.isDone) return;
    }
  }
}

function findNotifier(view: StoreView, name: string): NotifierRow {
  checkName(name);
  const row = view.row(Table.notifiers, name);
  if (row === undefined) throw new ShoalError('notFound', `notifier ${name} not found`);
  return row;
}

function checkName(name: string): void {
  if (/^[a-z\d][\w.-]{0,62}$/i.test(name)) return;
  throw invalid(
    'the name of a notifier starts with a letter or a digit, and has up to 63 letters, digits, ".", "_" or "-"',
  );
}

import type { RequestContext } from '../../../common/ports/api-call.ts';
import { lastingRefusal } from '../../../common/pure/errors.ts';
import type { MeshState } from '../../../proto/gen/objects.ts';
import type { EncryptionStatus } from '../../../proto/http/encryption.ts';
import type { EncryptionApi, EncryptionWish } from '../../../proto/ports/encryption-api.ts';
import { obstacleOf, summarize } from '../../mesh/obstacles.ts';
import { isTest, meshWrite, participants, turn } from '../../mesh/stages.ts';
import { encryptionStatus } from '../../mesh/status.ts';
import { submitChange } from '../../proposer/submit.ts';
import { meshOf } from '../../specs/nodes/mesh.ts';
import type { StoreView } from '../../store/view.ts';
import { requireCluster } from './cluster.ts';
import { nowMsOf, type ControlParts } from '../control-parts.ts';

/** Stores the wish to encrypt all traffic between nodes. `MeshDecider` carries it out. */
export class EncryptionControl implements EncryptionApi {
  readonly #parts: ControlParts;

  constructor(parts: ControlParts) {
    this.#parts = parts;
  }

  async status({ signal }: RequestContext): Promise<EncryptionStatus> {
    await this.#parts.proposer.barrier(signal);
    return encryptionStatus(this.#parts.proposer.view, nowMsOf(this.#parts));
  }

  async turn(context: RequestContext, wish: EncryptionWish): Promise<EncryptionStatus> {
    const { proposer } = this.#parts;
    await proposer.barrier(context.signal);
    const mesh = meshOf(proposer.view);
    if (!follows(mesh, wish) || mesh.failure !== '')
      await submitChange(this.#parts, context, (view) => {
        const reason = wish === 'on' ? 'encryption on' : 'encryption off';
        const next = stateFor(view, wish, nowMsOf(this.#parts));
        return { ...meshWrite(requireCluster(view), reason, next), result: undefined };
      });
    return await this.status(context);
  }
}

function follows({ wanted, switching, forced }: MeshState, wish: EncryptionWish): boolean {
  if (wish === 'forced-off' && switching) return forced;
  return wanted === (wish === 'on');
}

function stateFor(view: StoreView, wish: EncryptionWish, nowMs: number): MeshState {
  const mesh = { ...meshOf(view), failure: '', remedy: '' };
  if (follows(mesh, wish)) return mesh;
  const next = turn({ ...mesh, forced: wish === 'forced-off' }, wish === 'on', nowMs);
  const needed = isTest(next) ? participants(view, next) : [];
  const obstacle = summarize(needed.flatMap((node) => obstacleOf(node) ?? []));
  if (obstacle) {
    const force = next.wanted ? '' : '; or use --force';
    throw lastingRefusal(
      `cannot turn encryption ${wish}: ${obstacle.cause}. Nothing was changed: ${obstacle.remedy}${force}`,
    );
  }
  return next;
}

import { Metadata, status, type StatusObject } from '@grpc/grpc-js';
import type { PeerRefusal, RefusalNotice } from '../peer-admission.ts';

/** Those that a member can be told: who is refused a connection hears nothing. */
export type StreamRefusal = Exclude<PeerRefusal, 'total' | 'address'>;

const refusals: Readonly<Record<StreamRefusal, Pick<StatusObject, 'code' | 'details'>>> = {
  stranger: {
    code: status.PERMISSION_DENIED,
    details: 'only managers of this cluster are listened to',
  },
  otherMember: {
    code: status.PERMISSION_DENIED,
    details: 'the certificate is of another member',
  },
  removed: { code: status.FAILED_PRECONDITION, details: 'member was removed from the group' },
  recovered: {
    code: status.FAILED_PRECONDITION,
    details: 'the cluster was recovered without this member, which has to leave and to join again',
  },
  behind: {
    code: status.FAILED_PRECONDITION,
    details: 'the cluster was recovered without the member that was called',
  },
  foreignMessage: {
    code: status.PERMISSION_DENIED,
    details: 'a message is not between these two members',
  },
  older: {
    code: status.FAILED_PRECONDITION,
    details: 'there is no version of the protocol that both managers know: upgrade this node',
  },
  newer: {
    code: status.FAILED_PRECONDITION,
    details:
      'there is no version of the protocol that both managers know: upgrade the node that was called',
  },
  silent: { code: status.DEADLINE_EXCEEDED, details: 'the member did not say in time who it is' },
  expired: { code: status.UNAUTHENTICATED, details: 'the certificate has run out' },
  replaced: { code: status.ABORTED, details: 'the member has opened another stream' },
};

const reasonKey = 'shoal-refusal';
const incarnationKey = 'shoal-incarnation';

/** @param incarnation of the cluster, as who refuses knows it. */
export function refusalStatus(reason: StreamRefusal, incarnation: number): Partial<StatusObject> {
  const metadata = new Metadata();
  metadata.set(reasonKey, reason);
  metadata.set(incarnationKey, String(incarnation));
  return { ...refusals[reason], metadata };
}

/** Undefined when a call ended for another reason. */
export function readRefusal({
  metadata,
}: Pick<StatusObject, 'metadata'>): RefusalNotice | undefined {
  const [reason] = metadata.get(reasonKey);
  const incarnation = Number(metadata.get(incarnationKey)[0]);
  const isRefusal = typeof reason === 'string' && Number.isSafeInteger(incarnation);
  return isRefusal ? { reason, incarnation } : undefined;
}

// Asks the nodes for the logs of removed tasks, which the store no longer knows.
import { isShoalError } from '../../common/pure/errors.ts';
import { asId } from '../../common/pure/ids.ts';
import { newListKeptLogsRequest, type KeptLog } from '../../proto/gen/logs.ts';
import { Table } from '../../proto/gen/objects.ts';
import { keptLogsClient } from '../../proto/rpc/logs.ts';
import { nodeName } from '../specs/nodes/names.ts';
import type { KeptTask } from './broker/log-reader.ts';
import { isDown } from '../store/node-status.ts';
import type { NodeRow } from '../store/rows.ts';
import type { NodeAccess } from '../leader/node-step.ts';

/** The nodes answer from memory. */
const answerMs = 5000;
/** Bounds what one node can make the manager hold. */
const pagesMax = 100;

export interface KeptQuery {
  readonly serviceIds: readonly string[];
  /** Adds the removed services of this stack, unless it is empty. The caller must be allowed to read the stack. */
  readonly stack: string;
  /** Their short or full names; all if there are none. */
  readonly names: readonly string[];
}

export interface KeptSurvey {
  /** The logs of tasks, and the losses. */
  readonly logs: readonly KeptTask[];
  /** A sentence for each node whose kept logs are unknown. */
  readonly silent: readonly string[];
}

export async function surveyKeptLogs(parts: NodeAccess, query: KeptQuery): Promise<KeptSurvey> {
  // The view is the whole store, so that a service which has passed to another stack does not count as removed.
  const { view } = parts;
  const { serviceIds, stack, names } = query;
  const answers = await Promise.all(view.nodes().map((node) => listOn(parts, node, query)));
  const isWanted = (log: KeptLog): boolean => {
    // A node may not have received the purge yet.
    if (log.specVersion <= (view.row(Table.logPurges, log.stack)?.spec.revision ?? -1))
      return false;
    if (serviceIds.includes(log.serviceId)) return true;
    const isNamed = names.length === 0 || names.some((name) => isLogOf(log, name));
    return stack !== '' && log.stack === stack && isNamed && !view.service(asId(log.serviceId));
  };
  return {
    logs: answers.flatMap((one) => (typeof one === 'string' ? [] : one.filter(isWanted))),
    silent: answers.filter((one) => typeof one === 'string'),
  };
}

/** True for the short or the full name of the log's service. */
export function isLogOf({ stack, serviceName }: KeptLog, name: string): boolean {
  return serviceName === name || serviceName === `${stack}_${name}`;
}

async function listOn(
  { channelTo, signal }: NodeAccess,
  node: NodeRow,
  { stack, serviceIds }: KeptQuery,
): Promise<readonly KeptTask[] | string> {
  const missing = (why: string): string =>
    `logs of removed tasks on ${nodeName(node)} may be missing: ${why}`;
  if (isDown(node)) return missing('the node is down');
  const logs: KeptTask[] = [];
  try {
    let after = '';
    for (let pages = 0; pages < pagesMax; pages += 1) {
      const request = newListKeptLogsRequest({ stack, serviceIds, after });
      const client = keptLogsClient(channelTo(node.id));
      const page = await client.listKeptLogs(request, { signal, deadlineMs: answerMs });
      for (const log of page.logs) logs.push({ ...log, nodeId: node.id });
      if (page.last === '') return logs;
      after = page.last;
    }
    return missing('the node keeps too many to list them');
  } catch (error) {
    if (signal.aborted || !isShoalError(error)) throw error;
    return missing('the node did not respond');
  }
}

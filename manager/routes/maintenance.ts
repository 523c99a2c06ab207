// Puts the routes of a stack into maintenance. That has a table of its own, so that no deploy, rollback or `compose down` ends it.
import { isAddressRange } from '../../common/pure/net/address-ranges.ts';
import { refuseInput, ShoalError } from '../../common/pure/errors.ts';
import { reasonAs } from '../../common/pure/cluster/reason-formats.ts';
import { formatRfc3339 } from '../../common/pure/time/rfc3339.ts';
import { newMaintainedStack, Table } from '../../proto/gen/objects.ts';
import { newMaintenance, type Maintenance } from '../../proto/gen/specs.ts';
import type { MaintenanceChange, StackMaintenance } from '../../proto/http/routes.ts';
import type { Change } from '../proposer/submit.ts';
import { servicesOfStack } from '../stacks/rules/stack.ts';
import { createOp, deleteOp, homeOf, putOp, readOf } from '../store/ops.ts';
import type { StoreView } from '../store/view.ts';

/** An entry outlasts its stack, so their number needs a limit of its own. */
const maxStacks = 1000;
const maxAllowed = 256;
const maxMessageChars = 300;
const maxRetryAfterSeconds = 86_400;

export function listMaintenance(view: StoreView): StackMaintenance[] {
  return view.rows(Table.maintenances).map(({ id, spec, createdAtMs }) => ({
    Stack: id,
    Allow: spec.allow,
    Message: spec.message,
    RetryAfterSeconds: spec.retryAfterSeconds,
    Since: formatRfc3339(createdAtMs),
    HasRoutes: hasRoutes(view, id),
  }));
}

function hasRoutes(view: StoreView, stack: string): boolean {
  return servicesOfStack(view, stack).some(({ current }) => current.spec.route);
}

/** Ends the maintenance of a stack that is removed for good. Undefined if it has none. */
export function endMaintenance(view: StoreView, stack: string): Change<void> | undefined {
  return view.row(Table.maintenances, stack) && maintenanceChange(view, stack, { Enabled: false });
}

/** @throws ShoalError `notFound`, `invalidArgument`, `limitExceeded` */
export function maintenanceChange(
  view: StoreView,
  id: string,
  change: MaintenanceChange,
): Change<void> {
  const row = view.row(Table.maintenances, id);
  if (row === undefined && !hasRoutes(view, id))
    throw new ShoalError('notFound', `there is no stack ${id} with an HTTP route`);
  const facet = { ...homeOf.maintenance, key: id };
  const base = {
    reads: [readOf(facet, row?.specVersion ?? 0)],
    claims: [],
    result: undefined,
    needsFreshView: true,
  };
  if (!change.Enabled) {
    const ops = row ? [deleteOp(Table.maintenances, id)] : [];
    return { ...base, reason: reasonAs('maintenanceOff', id), ops };
  }
  if (row === undefined && view.rows(Table.maintenances).length >= maxStacks)
    throw new ShoalError('limitExceeded', `at most ${maxStacks} stacks can be in maintenance`);
  const spec = specOf(change);
  const op = row
    ? putOp(facet, { kind: 'maintenance', value: spec })
    : createOp({ kind: 'maintainedStack', value: newMaintainedStack({ id, spec }) });
  return { ...base, reason: reasonAs('maintenanceOn', id), ops: [op] };
}

function specOf(change: MaintenanceChange): Maintenance {
  const {
    Allow: allow = [],
    Message: message = '',
    RetryAfterSeconds: retryAfterSeconds = 300,
  } = change;
  const bad = allow.find((range) => !isAddressRange(range));
  if (bad !== undefined)
    refuseInput(
      `invalid address ${JSON.stringify(bad.slice(0, 100))}: must be an IP address or a CIDR range`,
    );
  if (allow.length > maxAllowed)
    refuseInput(`at most ${maxAllowed} addresses can be allowed: use CIDR ranges`);
  if (message.length > maxMessageChars)
    refuseInput(`the message must have at most ${maxMessageChars} characters`);
  if (retryAfterSeconds < 1 || retryAfterSeconds > maxRetryAfterSeconds)
    refuseInput('the time for Retry-After must be from 1s to 24h');
  return newMaintenance({ allow, message: message.toWellFormed(), retryAfterSeconds });
}

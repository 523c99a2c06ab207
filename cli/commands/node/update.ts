import { bareValue } from '../../../common/pure/text/text.ts';
import type { NodeSpec } from '../../../proto/http/docker-objects.ts';
import type { Sparse } from '../../../proto/http/sparse.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext, DaemonError, usageError } from '../context.ts';
import { apiPath, getNode, retryEdit } from '../resources.ts';
import { editPairs } from '../service/spec/service-edit.ts';

export type NodeRoleName = 'manager' | 'worker';

export interface NodeUpdateFlags {
  readonly availability?: string;
  readonly role?: string;
  readonly labelAdd?: readonly string[];
  readonly labelRm?: readonly string[];
}

/** Returns the fields of a node's spec that change, or undefined to leave the node alone. */
type NodeEdit = (spec: Sparse<NodeSpec>) => object | undefined;

/** `node update`: changes the availability, role or labels of a node. */
export async function runNodeUpdate(
  context: CommandContext,
  { node, flags }: { readonly node: string; readonly flags: NodeUpdateFlags },
  signal: AbortSignal,
): Promise<void> {
  if (Object.keys(flags).length === 0)
    throw usageError('nothing to change: give --availability, --role, --label-add or --label-rm');
  const added = editPairs('label', {}, flags.labelAdd, undefined) ?? {};
  const edit: NodeEdit = (spec) => {
    const labels = spec?.Labels ?? {};
    const keys = new Set(Object.keys({ ...labels, ...added }).map(bareValue));
    const missing = flags.labelRm?.find((key) => !keys.has(key));
    if (missing !== undefined)
      throw new CliError(`node ${printable(node)} has no label "${printable(missing)}"`);
    return {
      Availability: flags.availability ?? spec?.Availability,
      Role: flags.role ?? spec?.Role,
      Labels: editPairs('label', labels, flags.labelAdd, flags.labelRm) ?? labels,
    };
  };
  await changeNode(context, { node, edit }, signal);
  context.out(`${node}\n`);
}

/** `node promote` and `node demote`, with Docker's messages. It continues after a refusal, and then exits with code 1. */
export async function runNodeRole(
  context: CommandContext,
  { nodes, role }: { readonly nodes: readonly string[]; readonly role: NodeRoleName },
  signal: AbortSignal,
): Promise<void> {
  const edit: NodeEdit = (spec) => (spec?.Role === role ? undefined : { Role: role });
  const refusals: string[] = [];
  for (const node of nodes) {
    try {
      const isChanged = await changeNode(context, { node, edit }, signal);
      if (!isChanged) context.out(`Node ${node} is already a ${role}.\n`);
      else if (role === 'worker') context.out(`Manager ${node} demoted in the swarm.\n`);
      else context.out(`Node ${node} promoted to a manager in the swarm.\n`);
    } catch (error) {
      if (!(error instanceof DaemonError)) throw error;
      refusals.push(`${node}: ${error.message}`);
    }
  }
  if (refusals.length > 0) throw new CliError(refusals.join('\n'));
}

/** Applies `edit` to the current spec, and again if another client changed the node meanwhile. @returns whether an update was sent */
export async function changeNode(
  context: CommandContext,
  { node, edit }: { readonly node: string; readonly edit: NodeEdit },
  signal: AbortSignal,
): Promise<boolean> {
  return await retryEdit(async () => {
    const current = await getNode(context, node, signal);
    const spec = current?.Spec;
    const changes = edit(spec);
    if (changes === undefined) return false;
    const path = `${apiPath('nodes', current?.ID ?? '')}/update`;
    const query = { version: String(current?.Version?.Index ?? 0) };
    const body = { ...spec, ...changes };
    await context.api.call({ method: 'POST', path, query, body }, signal);
    return true;
  });
}

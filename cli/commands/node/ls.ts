import { renderNodeList, sortNodes } from './render/node-list.ts';
import { readNode } from '../../render/views.ts';
import type { CommandContext, OutputFlags } from '../context.ts';
import { askList, getInfo, printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';

export interface NodeLsFlags extends OutputFlags {
  readonly quiet?: boolean;
}

/** `node ls`: prints a table of nodes, only their ids, or the API's JSON. */
export async function runNodeLs(
  context: CommandContext,
  flags: NodeLsFlags,
  signal: AbortSignal,
): Promise<void> {
  const answer = await askList(context, '/nodes', {}, signal);
  if (flags.json === true) {
    printJson(context, answer);
    return;
  }
  const nodes = answer.map(readNode);
  if (flags.quiet === true) {
    context.out(
      sortNodes(nodes)
        .map((node) => `${node.id}\n`)
        .join(''),
    );
    return;
  }
  const { nodeId } = await getInfo(context, signal);
  const versions = await nodeVersions(context, signal);
  const listed = nodes.map((node) => ({ ...node, shoalVersion: versions.get(node.id) ?? '' }));
  context.out(renderNodeList(listed, nodeId, flags.format));
}

/** Shoal's version by node id. */
export async function nodeVersions(
  context: CommandContext,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, string>> {
  const answer = await callRoute(context, 'GET /shoal/node-versions', {}, signal);
  return new Map(answer.map(({ ID, Version }) => [ID, Version]));
}

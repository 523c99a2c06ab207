// How messages and suggested commands name a node.
import { asId, shortId } from '../../../common/pure/ids.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

/** The name that `node ls` shows. A node that has never connected has only its id. */
export function nodeName({ id, spec, status }: NodeRow): string {
  return (status.description?.hostname ?? '') || spec.name || id;
}

/** The node's name, or its short id if it has been removed. */
export function nodeNameOf(view: StoreView, id: string): string {
  const row = view.node(asId<'node'>(id));
  return row === undefined ? shortId(id) : nodeName(row);
}

/** The nodes that a command may mean by `name`. */
export function nodesNamed(view: StoreView, name: string): readonly NodeRow[] {
  return view
    .nodes()
    .filter(
      ({ spec, status }) => spec.name === name || (status.description?.hostname ?? '') === name,
    );
}

/** The node as an argument of a command: its name, or its id if that name is shared or would need quotes. */
export function nodeRef(view: StoreView, node: NodeRow): string {
  const name = nodeName(node);
  const isPlain = shellQuote(name) === name && !name.startsWith('-');
  return isPlain && nodesNamed(view, name).every(({ id }) => id === node.id) ? name : node.id;
}

/** Like `nodeRef`, with the placeholder `NODE` for a node that is unknown or was removed. */
export function nodeRefOf(view: StoreView, id: string | undefined): string {
  const node = view.node(asId<'node'>(id ?? ''));
  return node === undefined ? 'NODE' : nodeRef(view, node);
}

/** The sorted names of nodes, shortened for a sentence. */
export function nodeList(nodes: readonly NodeRow[]): string {
  return shortList(nodes.map(nodeName).toSorted());
}

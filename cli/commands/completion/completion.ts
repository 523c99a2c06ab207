import type { CommandInfo } from '../../render/command-info.ts';
import {
  type Candidate,
  candidateLines,
  completeWords,
  nameCandidates,
  type WantedNames,
} from './render/complete.ts';
import { dataKinds } from '../secret/render/data-kinds.ts';
import { replicasText } from '../service/render/service-list.ts';
import { printable } from '../../render/text.ts';
import type { CommandContext } from '../context.ts';
import { askList, listNodes, listServices } from '../resources.ts';

/** How long shell completion waits for object names. */
const clientCompletionMs = 300;

/** The output and daemon access that shell completion needs. */
export interface CompletionPorts {
  readonly out: (text: string) => void;
  /** Runs `body` against the daemon at `host`, or at the default address. */
  readonly run: (
    host: string | undefined,
    body: (context: CommandContext, signal: AbortSignal) => Promise<void>,
  ) => Promise<void>;
}

/**
 * `__complete`, called by the shell completion scripts: prints the candidates for the last word of
 * a command line. Object names come from the daemon; if it is slow or unreachable they are silently
 * omitted.
 */
export async function runComplete(
  tree: CommandInfo,
  words: readonly string[],
  { out, run }: CompletionPorts,
): Promise<void> {
  const { candidates, names, host } = completeWords(tree, words);
  out(candidateLines(candidates));
  if (names === undefined) return;
  const partial = words.at(-1) ?? '';
  try {
    await run(host, async (context, signal) => {
      const known = await askInTime(context, names, signal);
      out(candidateLines(nameCandidates(known, names, partial)));
    });
  } catch {
    // Shell completion must never print an error.
  }
}

async function askInTime(
  context: CommandContext,
  names: WantedNames,
  signal: AbortSignal,
): Promise<readonly Candidate[]> {
  const end = new AbortController();
  const inTime = AbortSignal.any([signal, end.signal]);
  const timer = endLater(context, end, inTime);
  try {
    return await askNames(context, names, inTime);
  } finally {
    end.abort(new Error('completed'));
    await timer;
  }
}

async function endLater(
  context: CommandContext,
  end: AbortController,
  signal: AbortSignal,
): Promise<void> {
  try {
    await context.clock.sleep(clientCompletionMs, signal);
  } catch {
    return;
  }
  end.abort(new Error('too slow'));
}

async function askNames(
  context: CommandContext,
  { kind }: WantedNames,
  signal: AbortSignal,
): Promise<readonly Candidate[]> {
  if (kind === 'node') {
    const nodes = await listNodes(context, signal);
    return nodes.map((node) => ({ value: node.hostname, description: printable(node.state) }));
  }
  if (kind === 'network') {
    const networks = await askList(context, '/networks', {}, signal);
    return networks.map((network) => ({
      value: network?.Name ?? '',
      description: printable(network?.Driver ?? ''),
    }));
  }
  if (kind !== 'service') {
    const objects = await askList(context, dataKinds[kind].path, {}, signal);
    return objects.map((object) => ({ value: object?.Spec?.Name ?? '', description: '' }));
  }
  const services = await listServices(context, {}, signal);
  return services.map((service) => ({
    value: service.name,
    description: printable(`${replicasText(service)} ${service.image}`),
  }));
}

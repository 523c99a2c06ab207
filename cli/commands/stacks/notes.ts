import { counted } from '../../../common/pure/text/phrases.ts';
import type { Stack, StackOrigin } from '../../../proto/http/stacks.ts';
import type { ProjectDisk } from '../../compose/paths/disk.ts';
import { printable } from '../../render/text.ts';
import { pathText, type PreparedProject } from './project.ts';

/** The plan's lines about the project, and their digests. Those whose digest is `known` are only counted. */
export function projectNotes(
  { paths, foldedNotes }: PreparedProject,
  disk: ProjectDisk,
  known: readonly string[] = [],
): Record<'lines' | 'digests', readonly string[]> {
  const notes = [
    ...paths.map((one) => [`  ${printable(pathText(one))}`, one.path + one.pathClass + one.reason]),
    ...foldedNotes.map(({ text, topic }) => [`! ${text}`, topic]),
  ].map(([line = '', topic]) => ({
    line,
    digest: topic && disk.sha256(new TextEncoder().encode(topic)).slice(0, 12),
  }));
  const lines = notes.flatMap(({ line, digest }) => (digest && known.includes(digest) ? [] : line));
  const count = notes.length - lines.length;
  if (count > 0)
    lines.push(
      `  ${counted(count, 'note')} of the last deploy left out: see "shoal deploy --plan"`,
    );
  return { lines, digests: notes.flatMap(({ digest }) => digest || []) };
}

/** Warns if a teammate has deployed a commit of the same repository that this checkout lacks. A preview's branch is often rewritten. */
export function staleCheckoutNotes(
  { Releases = [], Preview }: Partial<Pick<Stack, 'Releases' | 'Preview'>>,
  own: StackOrigin | undefined,
  lacks: (commit: string) => boolean,
): readonly string[] {
  const running = Releases.find(({ Current }) => Current);
  const { Commit, Remote } = running?.Origin ?? {};
  if (Preview || !running || !Commit || !own?.Commit || Remote !== own.Remote) return [];
  if (Commit === own.Commit || !lacks(Commit)) return [];
  // A rollback has the origin of the release that it restores.
  const author = running.RollbackTo ? '' : `, by ${running.Actor},`;
  const source = `release ${running.Number}${author} is from commit ${Commit.slice(0, 8)}`;
  return [
    printable(`the running ${source}, which your checkout lacks: this deploy may undo its changes`),
  ];
}

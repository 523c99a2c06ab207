import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { ConfChangeScript } from './confchange-script.ts';
import { parseDirectives, runDirectives, type Handler, type Mismatch } from './datadriven.ts';
import { Interaction } from './interaction.ts';
import { runQuorumDirective } from './quorum-script.ts';

/** The sorted relative paths of all Raft test scripts under a directory. */
export function scriptsUnder(directory: string): readonly string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith('.txt'))
    .map((entry) => relative(directory, join(entry.parentPath, entry.name)))
    .sort();
}

/**
 * Creates a fresh interpreter for a Raft test script. As in etcd's raft, the script's folder
 * selects the kind.
 */
export function interpreterOf(path: string): Handler {
  const folders = path.split(/[/\\]/);
  if (folders.includes('quorum')) return runQuorumDirective;
  if (folders.includes('confchange')) {
    const script = new ConfChangeScript();
    return (directive) => script.run(directive);
  }
  const interaction = new Interaction();
  return (directive) => interaction.run(directive);
}

/**
 * Runs a Raft test script. Returns the first output mismatch, or undefined if all output matches
 * byte for byte.
 */
export function replay(directory: string, path: string): Mismatch | undefined {
  const directives = parseDirectives(readFileSync(join(directory, path), 'utf8'));
  return runDirectives(directives, interpreterOf(path));
}

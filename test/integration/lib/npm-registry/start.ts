import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';

/** Starts `main.ts`. @param inside the command prefix of a namespace */
export async function startNpmRegistry(directory: string, inside: readonly string[] = []) {
  const [program, ...args] = [...inside, process.execPath, join(import.meta.dirname, 'main.ts')];
  const child = spawn(program, [...args, directory], { stdio: ['pipe', 'pipe', 'inherit'] });
  const closed = once(child, 'close');
  return {
    url: String(await once(child.stdout, 'data')).trim(),
    [Symbol.asyncDispose]: async () => {
      child.stdin.end();
      await closed;
    },
  };
}

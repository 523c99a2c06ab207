import { flushCompileCache } from 'node:module';
import { FileLog } from './file-log.ts';
import { proxyFiles } from './files.ts';
import { serveProxy } from './serve.ts';

// Arguments: the proxy's folder in the data root, the build that it belongs to, and `--compile-only` to fill the compile cache and exit.
const [directory = '', build = '', flag] = process.argv.slice(2);
if (directory === '') {
  process.stderr.write('usage: main DIRECTORY [BUILD [--compile-only]]\n');
  process.exit(64);
}

if (flag === '--compile-only') {
  flushCompileCache();
  process.exit(0);
}

startLean();
process.title = 'shoal-proxy';
const log = new FileLog(proxyFiles(directory).log);
process.on('uncaughtException', (error) => {
  log.at('error', 'proxy crashed with an uncaught exception', { error });
  process.exit(70);
});

await serveProxy(directory, build, log);
// Exit explicitly: sockets of clients that disappeared without closing may still be open.
process.exit(0);

/**
 * Re-executes the process, with the same pid, to save memory when it runs from a checkout. Node
 * keeps its TypeScript stripper (20 MB) in memory, but does not load it when all modules are
 * already in the compile cache.
 */
function startLean(): void {
  const canStartAgain =
    import.meta.url.endsWith('.ts') &&
    process.env['NODE_COMPILE_CACHE'] !== undefined &&
    process.env['SHOAL_PROXY_LEAN'] === undefined;
  if (!canStartAgain) return;
  flushCompileCache();
  process.execve?.(
    process.execPath,
    [process.execPath, ...process.execArgv, ...process.argv.slice(1)],
    { ...process.env, SHOAL_PROXY_LEAN: '1' },
  );
}

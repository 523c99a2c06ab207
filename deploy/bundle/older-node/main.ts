// With `--import`, this module lets Node.js 22 run a checkout's sources. Node.js loads it again in the thread of its module hooks.
import { readFile } from 'node:fs/promises';
import * as modules from 'node:module';
import { fileURLToPath } from 'node:url';
import { isMainThread } from 'node:worker_threads';

import { faithfulBuild } from '../faithful-build.ts';
import { forOlderNode } from './transform.ts';

// oxlint-disable-next-line typescript/no-deprecated -- Node.js 22.12 has no registerHooks
if (isMainThread) modules.register(import.meta.url);

export const load: modules.LoadHook = async (url, context, next) => {
  if (!url.endsWith('.ts')) return await next(url, context);
  const input = fileURLToPath(url);
  const text = await readFile(input, 'utf8');
  if (!/\busing |DisposableStack/.test(text)) {
    const { transformSync } = await import('rolldown/utils');
    const { code, errors } = transformSync(input, text, { tsconfig: false });
    if (errors[0] !== undefined) throw errors[0];
    return { format: 'module', source: code, shortCircuit: true };
  }
  // Only a build includes the helper that replaces `using`.
  const { output } = await faithfulBuild({
    input,
    platform: 'node',
    transform: forOlderNode,
    external: (id) => !id.includes('@oxc-project'),
    makeAbsoluteExternalsRelative: false,
    write: false,
    output: { minify: { mangle: false, codegen: { removeWhitespace: false } } },
  });
  return { format: 'module', source: output[0].code, shortCircuit: true };
};

import { globSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import type { Plugin, RolldownOutput } from 'rolldown';

import { packageCommit, packageVersion } from '../../common/platform/package-version.ts';
import { bundleDashboard } from './dashboard/dashboard.ts';
import { faithfulBuild } from './faithful-build.ts';
import { billOfMaterials, librariesOf, licenseNotices } from './libraries.ts';

const root = resolve(import.meta.dirname, '..', '..');

/** The entry points of the daemon, its threads and the proxy process. */
const programPattern = '{node,manager,worker}/**/main.ts';

const agePackage = 'age-encryption';
const ageFile = 'age.js';
const yamlFile = 'yaml.cjs';
const helpFile = 'help.cjs';

/** Replaces `directory` with everything that an installed Shoal runs. It needs no other package. */
export async function bundleAll(directory: string): Promise<void> {
  await rm(directory, { recursive: true, force: true });
  const outputs = await Promise.all([
    bundleClient(join(directory, 'cli', 'shoal.cjs')),
    bundleAge(join(directory, 'cli', ageFile)),
    bundleYaml(join(directory, 'cli', yamlFile)),
    bundleHelp(join(directory, 'cli', helpFile)),
    ...globSync(programPattern, { cwd: root }).map((entry) => bundleProgram(entry, directory)),
  ]);
  const modules = outputs.flatMap(({ output }) =>
    output.flatMap((file) => (file.type === 'chunk' ? file.moduleIds : [])),
  );
  modules.push(...(await writeDashboard(join(directory, 'dashboard'))));
  const libraries = await librariesOf(modules);
  await writeFile(join(directory, 'LICENSES.txt'), licenseNotices(libraries));
  await writeFile(join(directory, 'sbom.cdx.json'), billOfMaterials(libraries, packageVersion()));
  await writeFile(join(directory, 'COMMIT'), `${packageCommit() ?? ''}\n`);
}

/** Returns the bundled modules. */
async function writeDashboard(directory: string): Promise<readonly string[]> {
  const { files, modules } = await bundleDashboard();
  await mkdir(directory);
  for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text);
  return modules;
}

/**
 * Bundles the client into one CommonJS file.
 *
 * One file is read faster than many, and CommonJS loads `node:` modules without evaluating their lazy parts. Together
 * they halve the start time of a command.
 */
export async function bundleClient(file: string): Promise<RolldownOutput> {
  return await faithfulBuild({
    cwd: root,
    input: 'cli/main.ts',
    platform: 'node',
    plugins: [
      withoutChildProcesses,
      lazyFile('yaml', yamlFile),
      lazyFile('./render/look-up.ts', helpFile),
      lazyBuiltins,
    ],
    external: [agePackage, yamlFile, helpFile],
    output: {
      file,
      format: 'cjs',
      codeSplitting: false,
      paths: {
        [agePackage]: `./${ageFile}`,
        [yamlFile]: `./${yamlFile}`,
        [helpFile]: `./${helpFile}`,
      },
    },
  });
}

/** Only `backup` and `restore` load this file. Inside the client it would slow down the start of every command. */
async function bundleAge(file: string): Promise<RolldownOutput> {
  return await faithfulBuild({
    cwd: root,
    input: fileURLToPath(import.meta.resolve(agePackage)),
    platform: 'node',
    output: { file, format: 'esm', codeSplitting: false },
  });
}

/**
 * Only the commands that read Compose files load this file. It is the package's build for browsers, because that for
 * Node.js reads a variable of the environment for every token.
 */
async function bundleYaml(file: string): Promise<RolldownOutput> {
  return await bundleModule('yaml', 'browser', file);
}

/** Only `shoal help WORD` loads this file, so its texts do not slow down the start of other commands. */
async function bundleHelp(file: string): Promise<RolldownOutput> {
  return await bundleModule('cli/commands/help/render/look-up.ts', 'node', file);
}

/** Bundles a module that the client loads on demand into one CommonJS file. */
async function bundleModule(
  input: string,
  platform: 'browser' | 'node',
  file: string,
): Promise<RolldownOutput> {
  return await faithfulBuild({
    cwd: root,
    input,
    platform,
    output: { file, format: 'cjs', exports: 'named', codeSplitting: false },
  });
}

/**
 * Bundles a program, with a file for each part that it imports on demand. Those names hold a hash,
 * so a running process never loads a part of another version. Not minified, for stack traces.
 */
export async function bundleProgram(entry: string, directory: string): Promise<RolldownOutput> {
  return await faithfulBuild({
    cwd: root,
    input: entry,
    platform: 'node',
    plugins: [keepModuleUrls(entry), lazyBuiltins],
    output: {
      dir: join(directory, dirname(entry)),
      format: 'esm',
      comments: false,
      // V8 keeps the source in memory, with two bytes for each character unless all fit into one.
      minify: {
        mangle: false,
        codegen: { removeWhitespace: false, asciiOnly: true },
      },
    },
  });
}

function builtName(source: string): string {
  return source.replace(/\.ts$/, '.js');
}

/** Modules find other entry points relative to `import.meta.url`, so each keeps the URL that it would have unbundled. */
function keepModuleUrls(entry: string): Plugin {
  return {
    name: 'keep module URLs',
    transform: {
      filter: { id: { exclude: /\/node_modules\// }, code: 'import.meta.url' },
      handler(code, id) {
        const path = JSON.stringify(builtName(relative(dirname(join(root, entry)), id)));
        return code.replaceAll('import.meta.url', `new URL(${path}, import.meta.url).href`);
      },
    },
  };
}

const builtinPrefix = '\0builtin:';

/** An `import` of a `node:` module evaluates its lazy parts too, such as the WebSocket client of `node:http`. In the client, every command would load it. */
const lazyBuiltins: Plugin = {
  name: 'lazy builtins',
  resolveId: (id, _importer, { kind }) =>
    id.startsWith('node:') && id !== 'node:module' && kind === 'import-statement'
      ? `${builtinPrefix}${id}.cjs`
      : undefined,
  load: (id) =>
    id.startsWith(builtinPrefix)
      ? `module.exports = process.getBuiltinModule('${id.slice(builtinPrefix.length, -'.cjs'.length)}');`
      : undefined,
};

const emptyModule = '\0empty';

/** commander loads `node:child_process` for external subcommands, which Shoal does not have. */
const withoutChildProcesses: Plugin = {
  name: 'without child processes',
  resolveId: (id, importer) =>
    id === 'node:child_process' && importer?.includes('/commander/') ? emptyModule : undefined,
  load: (id) => (id === emptyModule ? 'export default {};' : undefined),
};

/**
 * Makes the import of `specifier` load `file`. An external import would be loaded at the start. A CommonJS module is loaded
 * with the first command that imports it.
 */
function lazyFile(specifier: string, file: string): Plugin {
  const stub = `\0${file}`;
  return {
    name: `lazy ${file}`,
    resolveId: (id) => (id === specifier ? stub : undefined),
    load: (id) => (id === stub ? `module.exports = require('${file}');` : undefined),
  };
}

import { packageVersion } from '../../../../common/platform/package-version.ts';
import { runProgram } from '../../../../common/platform/programs.ts';
import type { ShoalPackages } from '../ports.ts';
import { CliError, usageError } from '../../context.ts';
import { lastLine } from '../../ssh-port.ts';
import { buildDeb, debianArchitecture, debianVersion, readDebFields } from './deb.ts';
import { readFile } from '../../../platform/input.ts';
import { textAt } from '../../../render/json-fields.ts';
import { printable } from '../../../render/text.ts';

const fs = process.getBuiltinModule('node:fs');
const paths = process.getBuiltinModule('node:path');
const packageBytesMax = 512 * 1024 * 1024;

/** @param files the values of `--package` @throws CliError for a file that is not a package of this version */
export async function openPackages(
  files: readonly string[],
  signal: AbortSignal,
): Promise<ShoalPackages> {
  const version = packageVersion();
  const known = new Map<string, Promise<Uint8Array>>();
  for (const file of files) {
    const refuse = (reason: string): never => {
      throw usageError(`--package ${printable(`${file}: ${reason}`)}`);
    };
    const bytes = await readFile(file, packageBytesMax, signal).catch((error: unknown) => {
      if (!(error instanceof CliError)) throw error;
      return refuse(error.message);
    });
    const fields = readDebFields(bytes);
    const field = (name: string): string => fields?.get(name) ?? '';
    if (field('Package') !== 'shoal') refuse('it is not a complete .deb of "npm run package"');
    if (field('Version') !== debianVersion(version))
      refuse(`it holds Shoal ${field('Version')}, but this is ${version}`);
    if (known.has(field('Architecture'))) refuse(`a second package for ${field('Architecture')}`);
    known.set(field('Architecture'), Promise.resolve(bytes));
  }
  const missing = (architecture: string): string | undefined => {
    if (known.has(architecture)) return undefined;
    const remedy = `Run "npm run package" on an ${architecture} machine, and give its .deb with --package`;
    if (!['amd64', 'arm64'].includes(architecture))
      return `its architecture is ${architecture}, and Shoal runs on amd64 and arm64`;
    if (architecture !== debianArchitecture())
      return `its architecture is ${architecture}, and this Shoal is for ${debianArchitecture()}. ${remedy}`;
    // Any other Node.js may depend on this machine's libraries.
    if (/\/(?:runtime|node-linux-\w+\/bin)\/node$/.test(process.execPath)) return undefined;
    return `this installation of Shoal has no Node.js of its own to copy. ${remedy}`;
  };
  const read = (architecture: string): Promise<Uint8Array> => {
    const reason = missing(architecture);
    if (reason !== undefined) return Promise.reject(new CliError(printable(reason)));
    const bytes = known.get(architecture) ?? buildOwnPackage(version, signal);
    known.set(architecture, bytes);
    return bytes;
  };
  return { version, missing, read };
}

async function buildOwnPackage(version: string, signal: AbortSignal): Promise<Uint8Array> {
  // This file is cli/commands/cluster/platform/shoal-packages.ts in a checkout, and a part of build/cli/shoal.cjs elsewhere.
  const file = process.getBuiltinModule('node:url').fileURLToPath(import.meta.url);
  const isCheckout = file.endsWith('.ts');
  const root = paths.resolve(file, isCheckout ? '../../../../..' : '../../..');
  try {
    if (isCheckout) return await packageCheckout(root, signal);
    // Level 6 would save a tenth of the bytes, and take three times as long.
    return await buildDeb({ root, node: process.execPath, version, compression: 1 });
  } catch (error) {
    signal.throwIfAborted();
    const reason = lastLine(textAt(error, 'stderr') || textAt(error, 'message'));
    const hint = isCheckout ? '; "npm run package" shows more' : '';
    throw new CliError(`cannot build Shoal's package: ${reason}${hint}`, undefined, error);
  }
}

async function packageCheckout(root: string, signal: AbortSignal): Promise<Uint8Array> {
  const prefix = paths.join(process.getBuiltinModule('node:os').tmpdir(), 'shoal-package-');
  await using directory = await fs.promises.mkdtempDisposable(prefix);
  const program = paths.join(root, 'deploy/package/main.ts');
  const { stdout } = await runProgram(process.execPath, [program, directory.path], { signal });
  return await fs.promises.readFile(stdout.trim().split('\n').at(-1) ?? '');
}

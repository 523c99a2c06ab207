// What a package says about the npm packages in its bundles.
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';

interface Manifest {
  readonly name: string;
  readonly version: string;
  /** An SPDX expression. */
  readonly license?: string | undefined;
}

export interface Library extends Manifest {
  /** The content of its licence and notice files. */
  readonly texts: readonly string[];
}

/** The npm packages that the bundled modules (absolute paths) belong to, sorted by name. */
export async function librariesOf(modules: readonly string[]): Promise<readonly Library[]> {
  const directories = modules.flatMap(
    (path) => /^\/.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? [],
  );
  const all = await Promise.all([...new Set(directories)].map(readLibrary));
  const distinct = new Map(all.map((one) => [packageUrl(one), one]));
  return [...distinct.keys()].toSorted().flatMap((url) => distinct.get(url) ?? []);
}

async function readLibrary(directory: string): Promise<Library> {
  const read = (name: string): Promise<string> => readFile(join(directory, name), 'utf8');
  const { name, version, license } = JSON.parse(await read('package.json')) as Manifest;
  const files = (await readdir(directory)).filter((file) => /^(?:licen[cs]e|notice)/i.test(file));
  return { name, version, license, texts: await Promise.all(files.map(read)) };
}

export function licenseNotices(libraries: readonly Library[]): string {
  const notices = libraries.flatMap(({ name, version, license = 'see below', texts }) =>
    [`==== ${name} ${version} (${license}) ====\n`].concat(texts),
  );
  return ['Shoal contains the following packages.\n', ...notices].join('\n');
}

/** A CycloneDX document. It has no timestamp or serial number, so equal builds give equal files. */
export function billOfMaterials(libraries: readonly Library[], version: string): string {
  const components = libraries.map((library) => ({
    type: 'library',
    name: library.name,
    version: library.version,
    purl: packageUrl(library),
    licenses: library.license === undefined ? undefined : [{ expression: library.license }],
  }));
  // The build runs on the Node.js that the packages bring.
  const { node } = process.versions;
  const runtime = {
    type: 'platform',
    name: 'node',
    version: node,
    cpe: `cpe:2.3:a:nodejs:node.js:${node}:*:*:*:*:*:*:*`,
  };
  const document = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: { type: 'application', name: 'shoal', version } },
    components: [runtime, ...components],
  };
  return `${JSON.stringify(document, undefined, 2)}\n`;
}

function packageUrl({ name, version }: Manifest): string {
  return `pkg:npm/${name.replace('@', '%40')}@${encodeURIComponent(version)}`;
}

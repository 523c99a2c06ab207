// Collects the site's pages. Their links are written for a checkout, so each file outside docs/
// that a link leads to becomes a page too, and the site needs no address of the repository.
import fs from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../..', import.meta.url));
const home = 'docs/.vitepress/home.md';

/** Matches code as well, so that what looks like a link inside it is passed over. */
const codeOrLink = /^ *```[^]*?^ *```$|`[^`\n]*`|\]\(([^)\s#:]+)(#[^)\s]*)?\)/gm;

/** The path on the site of a file or folder of the repository. */
export function sitePath(source: string): string {
  if (source === home) return 'index.md';
  if (source === 'docs/README.md') return 'contents.md';
  if (isAsset(source)) return source.replace(/^docs\//, '');
  const page = source.endsWith('.md') ? source : `${source}.md`;
  // Web servers and upload tools skip names that begin with a dot.
  return page.replace(/^(docs\/)?/, (docs) => (docs ? '' : 'repository/')).replaceAll('/.', '/');
}

/** Writes the pages and what they link to into `folder`. Returns each page's text by its path on the site. */
export function stagePages(folder: string): Map<string, string> {
  const manual = fs
    .globSync('docs/**/*.md', { cwd: root, exclude: (path) => path.endsWith('node_modules') })
    .toSorted();
  const sources = new Set([home, ...manual, 'CHANGELOG.md']);
  const pages = new Map<string, string>();
  const write = (path: string, content: string | Buffer): void => {
    fs.mkdirSync(dirname(join(folder, path)), { recursive: true });
    fs.writeFileSync(join(folder, path), content);
  };
  fs.rmSync(folder, { recursive: true, force: true });
  write('public/icon.svg', fs.readFileSync(join(root, 'dashboard/icon.svg')));

  for (const source of sources) {
    const path = sitePath(source);
    if (isAsset(source)) {
      // VitePress bundles the images that pages show, and copies public/ as it is.
      write(isImage(source) ? path : `public/${path}`, fs.readFileSync(join(root, source)));
      continue;
    }
    const text = markdownOf(source).replaceAll(codeOrLink, (match, link?: string, anchor = '') => {
      if (link === undefined) return match;
      const target = posix.join(posix.dirname(source), link).replace(/\/$/, '');
      if (target.startsWith('..') || !fs.existsSync(join(root, target)))
        throw new Error(`${source}: the link ${link} leads to no file of the repository`);
      sources.add(target);
      return `](/${sitePath(target)}${anchor})`;
    });
    write(path, text);
    pages.set(path, text);
  }
  return pages;
}

function isImage(source: string): boolean {
  return /\.(png|svg)$/.test(source);
}

function isAsset(source: string): boolean {
  return isImage(source) || /^docs\/.*\.json$/.test(source);
}

/** A folder becomes a list of its files, and any file but a page becomes one block of code. */
function markdownOf(source: string): string {
  const path = join(root, source);
  if (fs.statSync(path).isDirectory()) {
    const links = fs
      .readdirSync(path)
      .map((name) => `- [\`${name}\`](${posix.basename(source)}/${name})\n`);
    return `# \`${source}/\`\n\n${links.join('')}`;
  }
  const text = fs.readFileSync(path, 'utf8');
  if (source.endsWith('.md')) return text;
  const language = /\.(ya?ml|json|sh|ts|sql|py)$/.exec(source)?.[1] ?? 'text';
  return `# \`${source}\`\n\n\`\`\`${language}\n${text.trimEnd()}\n\`\`\`\n`;
}

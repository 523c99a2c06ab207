// `npm run build` in docs/ writes the site to docs/.vitepress/dist. SITE_BASE is the path under which it will be served.
import { fileURLToPath } from 'node:url';
import { defineConfig, type MarkdownRenderer } from 'vitepress';

import { checkSite } from './check-site.mts';
import { navigation } from './navigation.mts';
import { stagePages } from './pages.mts';
import { searchOptions } from './search/options.mts';

const base = `/${process.env.SITE_BASE ?? ''}/`.replaceAll(/\/+/g, '/');
const srcDir = fileURLToPath(new URL('pages', import.meta.url));
const pages = stagePages(srcDir);

/** The anchor that GitHub gives a heading, so that one link works there and here. */
function slugify(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\w -]/g, '')
    .replaceAll(' ', '-');
}

/** A browser would break a line after the dashes of a flag. */
function keepFlagsWhole(html = ''): string {
  return html.replaceAll(/(?<=[ >])--?\w[\w-]*/g, '<span class="flag">$&</span>');
}

function extendMarkdown(markdown: MarkdownRenderer): void {
  // Vue would evaluate the `{{ }}` of Go templates and of GitHub's expressions.
  const render = markdown.render.bind(markdown);
  markdown.render = (source, env) => render(source, env).replaceAll('{{', '&#123;&#123;');

  // Text such as `:100:` or `8)` is no emoji.
  markdown.core.ruler.disable('emoji');

  // The theme styles only fenced blocks of code.
  markdown.core.ruler.push('fence-indented-code', ({ tokens }) => {
    for (const token of tokens) if (token.type === 'code_block') token.type = 'fence';
  });

  const { fence, code_inline: inlineCode } = markdown.renderer.rules;
  markdown.renderer.rules.code_inline = (...args) => keepFlagsWhole(inlineCode?.(...args));
  markdown.renderer.rules.fence = (tokens, index, ...rest) => {
    const name = / title=(\S+)/.exec(tokens[index].info)?.[1];
    const title = name ? `<p class="file-name">${markdown.utils.escapeHtml(name)}</p>` : '';
    return `${title}${keepFlagsWhole(fence?.(tokens, index, ...rest))}`;
  };
}

export default defineConfig({
  title: 'Shoal',
  description: 'Shoal runs Docker Compose projects on a few servers of your own.',
  base,
  srcDir,
  metaChunk: true,
  head: [['link', { rel: 'icon', href: `${base}icon.svg` }]],
  // A page without sections, such as one large table, takes the room of the outline.
  transformPageData({ relativePath, frontmatter }) {
    frontmatter.aside = /^## /m.test(pages.get(relativePath) ?? '');
  },
  markdown: {
    anchor: { slugify },
    // Braces in a page are plain text, as they are in a checkout.
    attrs: { disable: true },
    config: extendMarkdown,
    codeTransformers: [
      {
        // A long line of a terminal wraps, unless it is a row of a table.
        line(node, number) {
          if (/\S {3,}\S.* {3,}\S/.test(this.source.split('\n')[number - 1]))
            this.addClassToHast(node, 'row');
        },
      },
    ],
  },
  themeConfig: {
    ...navigation(pages),
    logo: '/icon.svg',
    outline: [2, 3],
    search: { provider: 'local', options: searchOptions(pages, base) },
  },
  vite: {
    // The search index is one large chunk, which a browser loads only when the reader searches.
    build: { chunkSizeWarningLimit: 2000 },
    resolve: {
      alias: { minisearch: fileURLToPath(new URL('search/ranking.mts', import.meta.url)) },
    },
  },
  buildEnd: ({ outDir }) => checkSite(outDir, base),
});

// Derives the tabs and sidebars from docs/README.md: each of its sections is a tab, and each row
// of a section's table is a group of pages. A numbered list is the path for a new reader.
import type { DefaultTheme } from 'vitepress';

interface Group {
  readonly text: string;
  readonly paths: string[];
  readonly isNumbered?: boolean;
}

interface Tab {
  readonly text: string;
  readonly groups: Group[];
}

/** A link to a section of a page does not place that page. */
function pathsIn(links: string): string[] {
  return [...links.matchAll(/\]\(\/([^)#]+\.md)\)/g)].map(([, path]) => path);
}

function groupsOf(section: string): Group[] {
  const list = section.match(/^\d+\. .*$/gm);
  const rows = [...section.matchAll(/^\| ([^|]+) \| (.*\]\(.*) \|$/gm)];
  return [
    ...(list ? [{ text: 'Start here', paths: list.flatMap(pathsIn), isNumbered: true }] : []),
    ...rows.map(([, text, links]) => ({ text, paths: pathsIn(links) })),
  ];
}

function tabsOf(pages: ReadonlyMap<string, string>): Tab[] {
  const sections = (pages.get('contents.md') ?? '').split(/^## /m).slice(1);
  const tabs = sections.map((section) => ({
    text: section.slice(0, section.indexOf('\n')),
    groups: groupsOf(section),
  }));
  const listed = tabs.flatMap(pathsOf);
  const unlisted = [...pages.keys()].filter(
    (path) => !/^(repository\/.*|index\.md|contents\.md)$/.test(path) && !listed.includes(path),
  );
  if (unlisted.length > 0)
    throw new Error(
      `The navigation lacks ${unlisted.join(', ')}. Link to each page in a table of docs/README.md.`,
    );
  return tabs;
}

function pathsOf(tab: Tab): string[] {
  return tab.groups.flatMap((group) => group.paths);
}

function linkTo(path: string): string {
  return `/${path.replace(/\.md$/, '')}`;
}

export function navigation(pages: ReadonlyMap<string, string>): DefaultTheme.Config {
  const tabs = tabsOf(pages);
  const titleOf = (path: string): string =>
    /^# (.+)$/m.exec(pages.get(path) ?? '')?.[1].replaceAll('`', '') ?? path;
  const sidebarOf = (tab: Tab): DefaultTheme.SidebarItem[] =>
    tab.groups.map(({ text, paths, isNumbered }, index) => ({
      text,
      items: paths.map((path, at) => ({
        text: isNumbered ? `${at + 1}. ${titleOf(path)}` : titleOf(path),
        link: linkTo(path),
      })),
      // A long sidebar opens only its first group and the group of the current page.
      collapsed: pathsOf(tab).length > 20 ? index > 0 : undefined,
    }));
  const [guides, ...others] = tabs;
  return {
    nav: [
      ...tabs.map((tab) => ({
        text: tab.text,
        link: linkTo(pathsOf(tab)[0]),
        activeMatch: `^(${pathsOf(tab).map(linkTo).join('|')})$`,
      })),
      { text: 'Changelog', link: '/repository/CHANGELOG' },
    ],
    sidebar: Object.fromEntries([
      ...others.flatMap((tab) => pathsOf(tab).map((path) => [`/${path}`, sidebarOf(tab)])),
      ['/', sidebarOf(guides)],
    ]),
  };
}

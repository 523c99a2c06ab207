import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';
import { useContext } from 'preact/hooks';

import { capitalize } from '../../common/pure/text/phrases.ts';
import { useSession } from '../api/session.ts';
import { count } from '../model/format.ts';
import { hrefOf, type Section } from '../model/route.ts';
import { Icon } from './icon.tsx';
import { ThemeSwitch } from './theme-switch.tsx';
import { ClusterNameContext } from '../api/cluster-name.ts';

interface SidebarProps {
  readonly section: string;
  readonly problems: number;
  readonly onSkip: () => void;
  readonly onLogOut: () => void;
}

const mainSections: readonly Section[] = ['overview', 'stacks', 'services', 'nodes'];
/** A phone shows these after a press on More. */
const moreSections: readonly Section[] = [
  'volumes',
  'jobs',
  'routes',
  'secrets',
  'map',
  'timeline',
];

const connections = {
  connecting: { tone: 'idle', label: 'Connecting' },
  live: { tone: 'good', label: 'Live' },
  lost: { tone: 'warn', label: 'Reconnecting' },
} as const;

export function Sidebar({ section, problems, onSkip, onLogOut }: SidebarProps): VNode {
  const { name, role, stacks, feed } = useSession();
  const cluster = useContext(ClusterNameContext);
  const { tone, label } = connections[feed.connection.value.kind];
  return (
    <header class="sidebar">
      <button type="button" class="skip" onClick={onSkip}>
        Skip to content
      </button>
      <div class="brand">
        <img src="icon.svg" alt="" width={28} height={28} />
        <span class="cluster-name" title={cluster}>
          {cluster || 'Shoal'}
        </span>
        <span class={`badge ${tone}`} role="status">
          {label}
        </span>
      </div>
      <Navigation section={section} problems={problems} />
      <div class="account">
        <div class="who">
          <strong>{name}</strong>
          <span class="muted">{stacks ? `${role} of ${stacks.join(', ')}` : role}</span>
        </div>
        <ThemeSwitch />
        <button type="button" class="quiet" aria-label="Log out" title="Log out" onClick={onLogOut}>
          <Icon name="logOut" />
        </button>
      </div>
    </header>
  );
}

function Navigation({ section, problems }: Pick<SidebarProps, 'section' | 'problems'>): VNode {
  const isOpen = useSignal(false);
  const link = (each: Section): VNode => (
    <a
      key={each}
      href={hrefOf(each)}
      class={moreSections.includes(each) ? 'extra' : ''}
      aria-current={each === section ? 'page' : undefined}
      onClick={() => (isOpen.value = false)}
    >
      <Icon name={each} />
      {capitalize(each)}
      {each === 'overview' && problems > 0 && (
        <span class="counter" title={count(problems, 'problem')}>
          {problems}
        </span>
      )}
    </a>
  );
  return (
    <nav aria-label="Pages">
      {mainSections.map(link)}
      <button
        type="button"
        aria-label="More pages"
        aria-expanded={isOpen.value}
        onClick={() => (isOpen.value = !isOpen.value)}
      >
        <Icon name="more" />
        More
      </button>
      {moreSections.map(link)}
    </nav>
  );
}

import type { VNode } from 'preact';

import { useSession } from '../api/session.ts';
import { capitalize, count } from '../model/format.ts';
import { hrefOf, type Section } from '../model/route.ts';
import { Icon } from './icon.tsx';
import { ThemeSwitch } from './theme-switch.tsx';

interface SidebarProps {
  readonly section: string;
  readonly problems: number;
  readonly onSkip: () => void;
  readonly onLogOut: () => void;
}

const sections: readonly Section[] = ['overview', 'stacks', 'services', 'nodes', 'map', 'timeline'];

const connections = {
  connecting: { tone: 'idle', label: 'Connecting' },
  live: { tone: 'good', label: 'Live' },
  lost: { tone: 'warn', label: 'Reconnecting' },
} as const;

export function Sidebar({ section, problems, onSkip, onLogOut }: SidebarProps): VNode {
  const { name, role, feed } = useSession();
  const { tone, label } = connections[feed.connection.value.kind];
  return (
    <header class="sidebar">
      <button type="button" class="skip" onClick={onSkip}>
        Skip to content
      </button>
      <div class="brand">
        <img src="icon.svg" alt="" width={28} height={28} />
        Shoal
        <span class={`badge ${tone}`} role="status">
          {label}
        </span>
      </div>
      <nav aria-label="Pages">
        {sections.map((each) => (
          <a key={each} href={hrefOf(each)} aria-current={each === section ? 'page' : undefined}>
            <Icon name={each} />
            {capitalize(each)}
            {each === 'overview' && problems > 0 && (
              <span class="counter" title={count(problems, 'problem')}>
                {problems}
              </span>
            )}
          </a>
        ))}
      </nav>
      <div class="account">
        <div class="who">
          <strong>{name}</strong>
          <span class="muted">{role}</span>
        </div>
        <ThemeSwitch />
        <button type="button" class="quiet" aria-label="Log out" title="Log out" onClick={onLogOut}>
          <Icon name="logOut" />
        </button>
      </div>
    </header>
  );
}

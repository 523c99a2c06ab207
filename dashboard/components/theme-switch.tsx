import type { VNode } from 'preact';

import { Icon } from './icon.tsx';

const themeKey = 'shoal.theme';

/** Applies the stored theme. Without one, the page follows the system. */
export function restoreTheme(): void {
  document.documentElement.dataset['theme'] = localStorage.getItem(themeKey) ?? '';
}

export function ThemeSwitch(): VNode {
  const label = 'Switch between light and dark';
  return (
    <button type="button" class="quiet" aria-label={label} title={label} onClick={switchTheme}>
      <Icon name="theme" />
    </button>
  );
}

function switchTheme(): void {
  if (localStorage.getItem(themeKey) !== null) localStorage.removeItem(themeKey);
  else
    localStorage.setItem(
      themeKey,
      matchMedia('(prefers-color-scheme: dark)').matches ? 'light' : 'dark',
    );
  restoreTheme();
}

import { release } from 'node:os';

import { startProgram } from '../../../../common/platform/programs.ts';

type Desktop = 'macos' | 'wsl' | 'linux';

export function desktopOf(): Desktop {
  if (process.platform === 'darwin') return 'macos';
  return process.env['WSL_DISTRO_NAME'] || /microsoft/i.test(release()) ? 'wsl' : 'linux';
}

/**
 * Asks the desktop to open a link, and ignores a failure. Other users can read a program's
 * arguments, so the link goes to standard input. Linux has no such way: there, the caller must
 * make the link useless to other users.
 *
 * @param link must have no quote or backslash
 */
export function openBrowser(desktop: Desktop, link: string): void {
  if (desktop === 'macos') start('osascript', [], `open location "${link}"\n`);
  else if (desktop === 'wsl')
    start('powershell.exe', ['-NoProfile', '-Command', '-'], `Start-Process '${link}'\n`);
  // Without a display, xdg-open would start a text browser.
  else if (process.env['DISPLAY'] || process.env['WAYLAND_DISPLAY']) start('xdg-open', [link], '');
}

/** The program may become the browser, which must survive Ctrl-C. */
function start(program: string, args: readonly string[], input: string): void {
  const child = startProgram(program, args, {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  child.stdin.end(input);
  child.unref();
}

import { render } from 'preact';

import { App, resumeSession } from './app.tsx';
import { restoreTheme } from './components/theme-switch.tsx';

restoreTheme();
await resumeSession();
render(<App />, document.querySelector('#app') ?? document.body);

import { useSignal } from '@preact/signals';
import type { VNode } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { capitalize } from '../../common/pure/text/phrases.ts';

interface LoginProps {
  readonly problem: string;
  readonly onSubmit: (token: string) => Promise<void>;
}

/** Takes the place of the login under `shoal dashboard`, which accepts no API token. */
export function RelayLoginPage({ problem }: Pick<LoginProps, 'problem'>): VNode {
  return (
    <main class="login">
      <div class="card">
        <img src="icon.svg" alt="" width={44} height={44} />
        <h1>Log in to Shoal</h1>
        {problem !== '' && (
          <p class="notice bad" role="alert">
            {capitalize(problem)}
          </p>
        )}
        <p class="muted">
          Open the latest link that this command has printed:<code>shoal dashboard</code>
        </p>
      </div>
    </main>
  );
}

export function LoginPage({ problem, onSubmit }: LoginProps): VNode {
  const input = useRef<HTMLInputElement>(null);
  const isBusy = useSignal(false);
  useEffect(() => {
    document.title = 'Log in · Shoal';
    input.current?.focus();
  }, []);
  const submit = (event: Event): void => {
    event.preventDefault();
    if (isBusy.value) return;
    isBusy.value = true;
    void onSubmit(input.current?.value.trim() ?? '').finally(() => (isBusy.value = false));
  };
  return (
    <main class="login">
      <form class="card" onSubmit={submit}>
        <img src="icon.svg" alt="" width={44} height={44} />
        <h1>Log in to Shoal</h1>
        <label class="field">
          API token
          <input ref={input} type="password" autocomplete="current-password" required />
        </label>
        {problem !== '' && (
          <p class="notice bad" role="alert">
            {capitalize(problem)}
          </p>
        )}
        <button type="submit" class="primary" aria-disabled={isBusy.value}>
          Log in
        </button>
        <p class="muted">
          To create a token, run this on a manager:
          <code>shoal token create --role operator NAME</code>
        </p>
      </form>
    </main>
  );
}

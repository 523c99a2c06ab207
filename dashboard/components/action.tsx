import { useSignal } from '@preact/signals';
import type { ComponentChildren, VNode } from 'preact';
import { useContext, useLayoutEffect, useRef } from 'preact/hooks';

import { capitalize } from '../../common/pure/text/phrases.ts';
import { messageOf } from '../api/client.ts';
import { useSession } from '../api/session.ts';
import { ClusterNameContext } from '../api/cluster-name.ts';

export interface ActionProps {
  /** The text of the button that opens the dialog, and of the one that confirms it. */
  readonly verb: string;
  readonly subject: string;
  /** Another text for the button that opens the dialog. */
  readonly label?: string | undefined;
  readonly isPrimary?: boolean;
  readonly run: (form: FormData) => Promise<void>;
  readonly children: ComponentChildren;
}

/**
 * A button that changes the cluster after a dialog. A read-only user does not see it.
 *
 * The dialog keeps the props that it opened with, so a live update cannot change what the user confirms.
 */
export function Action(props: ActionProps): VNode | null {
  const opened = useSignal<ActionProps | undefined>(undefined);
  if (!useSession().mayOperate) return null;
  return (
    <>
      <button
        type="button"
        class={props.isPrimary ? 'primary' : ''}
        onClick={() => (opened.value = props)}
      >
        {props.label ?? props.verb}
      </button>
      {opened.value && <Dialog action={opened.value} onClose={() => (opened.value = undefined)} />}
    </>
  );
}

function Dialog({
  action,
  onClose,
}: {
  readonly action: ActionProps;
  readonly onClose: () => void;
}): VNode {
  const { feed } = useSession();
  const cluster = useContext(ClusterNameContext);
  const dialog = useRef<HTMLDialogElement>(null);
  const isBusy = useSignal(false);
  const problem = useSignal('');
  useLayoutEffect(() => {
    dialog.current?.showModal();
    dialog.current?.querySelector('input')?.select();
  }, []);
  const submit = async (form: HTMLFormElement): Promise<void> => {
    if (isBusy.value) return;
    isBusy.value = true;
    try {
      await action.run(new FormData(form));
      dialog.current?.close();
    } catch (error) {
      problem.value = capitalize(messageOf(error));
    }
    isBusy.value = false;
    feed.notify();
  };
  const title = `${action.verb} ${action.subject}`;
  return (
    <dialog ref={dialog} aria-label={title} onClose={onClose}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          void submit(event.currentTarget);
        }}
      >
        <h2>{title}</h2>
        {cluster !== '' && <p class="muted">On the cluster {cluster}</p>}
        {action.children}
        {problem.value !== '' && (
          <p class="notice bad" role="alert">
            {problem.value}
          </p>
        )}
        <div class="actions">
          <button type="button" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
          <button type="submit" class="primary" aria-disabled={isBusy.value}>
            {action.verb}
          </button>
        </div>
      </form>
    </dialog>
  );
}

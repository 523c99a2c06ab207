import type { ComponentChildren, VNode } from 'preact';

interface CardProps {
  readonly title: string;
  /** Shown at the end of the title's row. */
  readonly aside?: ComponentChildren;
  readonly children: ComponentChildren;
}

export function Card({ title, aside, children }: CardProps): VNode {
  return (
    <section class="card" aria-label={title}>
      <div class="card-head">
        <h2>{title}</h2>
        <div class="actions">{aside}</div>
      </div>
      {children}
    </section>
  );
}

/** A card's content while it has nothing else to show. */
export function Empty({ children }: { readonly children: ComponentChildren }): VNode {
  return <p class="empty">{children}</p>;
}

import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

import type { LogLine } from '../model/log-parser.ts';

const clock = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });

/** Holds a growing log. It scrolls along unless the user has scrolled up. */
export function LogBox({ children }: { readonly children: ComponentChildren }): VNode {
  const box = useRef<HTMLDivElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    if (isAtEnd.current) box.current?.scrollTo(0, box.current.scrollHeight);
  });
  return (
    <div
      ref={box}
      class="logs"
      role="log"
      aria-label="Log lines"
      aria-live="off"
      tabIndex={0}
      onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
        isAtEnd.current = scrollHeight - scrollTop - clientHeight < 24;
      }}
    >
      {children}
    </div>
  );
}

interface LogRowProps {
  readonly line: LogLine;
  /** The task's name, in a log of several tasks. */
  readonly task?: string;
}

export function LogRow({ line: { time, isError, text }, task }: LogRowProps): VNode {
  return (
    <div class={isError ? 'stderr' : ''}>
      <time title={time}>{time === '' ? '' : clock.format(Date.parse(time) || 0)}</time>
      {task !== undefined && <b>{task}</b>}
      <bdi>{text}</bdi>
    </div>
  );
}

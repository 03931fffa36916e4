// Updates the page once per second until the run is over.

import type { LiveEvent, PageData } from './chart-data.ts';
import { morph } from './morph.ts';

const PARTS = ['header.page', 'nav', 'main'];

/** Applies the server's updates to the page. `show` draws the charts with the new data. */
export function followRun(show: (data: PageData) => void): void {
  const events = new EventSource('/events');
  events.addEventListener('message', ({ data }) => {
    const { title, body, data: charts, isOver } = JSON.parse(data as string) as LiveEvent;
    if (isOver) events.close();
    document.title = title;
    const next = new DOMParser().parseFromString(body, 'text/html');
    for (const part of PARTS) morph(document.querySelector(part) as Element, next.querySelector(part) as Element);
    show(charts);
  });
  events.addEventListener('error', () => {
    events.close();
    sayThatItIsLost();
  });
}

/** Tells the reader that the connection was lost: the run was killed, or its machine sleeps. */
function sayThatItIsLost(): void {
  const alarm = document.createElement('p');
  alarm.className = 'alarm';
  alarm.role = 'alert';
  alarm.textContent = 'The connection to the run was lost: this is the last known state. Its result folder may hold more.';
  document.querySelector('main')?.prepend(alarm);
  for (const outdated of document.querySelectorAll('.outcome.running, .while-running')) outdated.remove();
  const board = document.querySelector('.board');
  if (board?.textContent.trim() === '') board.remove();
  document.title = document.title.replace('● ', '');
}

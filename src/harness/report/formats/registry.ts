import { html } from './html.ts';
import { json } from './json.ts';
import { junit } from './junit.ts';
import { markdown } from './markdown.ts';
import { openMetrics } from './openmetrics.ts';
import type { Reporter } from './reporter.ts';
import { screen } from './screen.ts';
import { text } from './text.ts';

// prettier-ignore
export const REPORTERS: readonly Reporter[] = [
  text,
  json,
  html,
  openMetrics,
  junit,
  markdown,
  screen,
];

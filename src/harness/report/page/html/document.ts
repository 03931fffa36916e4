// The HTML around every page. A page is one file with its style, script and data.

import { pageAssets } from './assets.ts';
import type { PageData } from '../client/chart-data.ts';
import { embeddedJson, markup, trusted } from './markup.ts';

export interface PageContent {
  readonly title: string;
  /** HTML without styles and scripts. */
  readonly body: string;
  readonly data: PageData;
}

export interface DocumentOptions {
  /** Target of the link that skips the header, for keyboard users. */
  readonly skipTo: { readonly id: string; readonly name: string };
  /** Additional rule for the content security policy. */
  readonly alsoAllowed?: string;
}

export function renderDocument({ title, body, data }: PageContent, { skipTo, alsoAllowed }: DocumentOptions): string {
  // Include the flame graph library if the page has a profile, or is a live page that may get a profile later. Text from a run
  // cannot match this search, because its quotation marks are escaped.
  const { style, script, contentSecurityPolicy } = pageAssets(data.isLive === true || body.includes(' data-flames="'));
  const policy = `${contentSecurityPolicy}${alsoAllowed === undefined ? '' : `; ${alsoAllowed}`}`;
  return markup`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<title>${title}</title>
<style>${trusted(style)}</style>
</head>
<body>
<a class="skip" href="${`#${skipTo.id}`}">Skip to ${skipTo.name}</a>
${trusted(body)}
<script type="application/json" id="data">${embeddedJson(data)}</script>
<script>${trusted(script)}</script>
</body>
</html>
`.text;
}

// The errors and warnings that members logged, by pattern.

import { logTimesWords } from '../../text/causes/member-format.ts';
import type { LogPattern } from '../../../result/parts/members.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import type { FileLink } from '../html/file-link.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';

export function logPart({ logPatterns = [] }: ScenarioResult, link: FileLink): Part {
  if (logPatterns.length === 0) return undefined;
  const list = (patterns: readonly LogPattern[]) => markup`<ul class="logged">${patterns.map((each) => item(each, link))}</ul>`;
  const telling = logPatterns.filter(({ around }) => around !== undefined);
  const others = logPatterns.filter(({ around }) => around === undefined);
  const rest = markup`<details><summary>${others.length} more, unrelated to any fault, failure or slow period</summary>${list(others)}</details>`;
  return markup`<section class="part"><h3>Logs <span class="note">errors and warnings during the load, by pattern</span></h3>
${telling.length === 0 ? list(others) : [list(telling), others.length > 0 && rest]}</section>`;
}

function item(each: LogPattern, link: FileLink): Markup {
  const { member, level, pattern, example, file } = each;
  return markup`<li class="${level}"><p><strong>${member}</strong> <code>${pattern}</code></p>
<p class="note">${level}, ${logTimesWords(each)}${file !== undefined && [' · ', link(file)]}</p>
<pre tabindex="0" role="group" aria-label="${`A line of ${member}`}">${example}</pre></li>`;
}

// The CPU profiles of members: their hottest functions, and a place for a flame graph.

import { formatDuration } from '../../../../runtime/duration.ts';
import { placeOf } from '../../../result/code-places.ts';
import { formatShare } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { ProfileDifference } from '../../../result/documents/route-cpu.ts';
import type { MemberProfile, OwnFunction } from '../../../result/parts/members.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { anchorOf } from '../html/anchors.ts';
import type { FlameData } from '../client/chart-data.ts';
import type { FileLink } from '../html/file-link.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { dataTable, numberColumns } from '../html/tables.ts';
import { describeParts } from '../../text/causes/flat-profile.ts';

const MAX_FUNCTIONS = 10;
const MAX_FILES = 6;

export function profilePart(result: ScenarioResult, link: FileLink, number: number): Part {
  return (result.profiles ?? [])
    .toSorted((a, b) => b.busyMs - a.busyMs)
    .map((profile) => oneProfile(profile, link, anchorOf(number, `profile-${profile.member}`)));
}

function oneProfile(
  { member, hottest, ownFunctions = [], parts, functions, stacks, busyMs, durationMs, files }: MemberProfile,
  link: FileLink,
  id: string,
): Markup {
  const columns = [{ head: 'function' }, ...numberColumns(['itself', 'with its calls']), { head: 'where' }];
  const rows = hottest.slice(0, MAX_FUNCTIONS).map((each) => ({
    cells: [
      markup`<code>${each.name}</code>`,
      formatShare(each.selfShare),
      formatShare(each.totalShare),
      markup`<span class="note">${placeOf(each)}</span>`,
    ],
  }));
  const legend = 'callers are on top, wider bars took more time, and library code is grey; click to zoom';
  const links = files.slice(0, MAX_FILES).map((file) => [' ', link(file)]);
  return markup`<section class="part" id="${id}"><h3>Profile of ${member} <span class="note">busy for ${formatDuration(busyMs)} in ${formatDuration(durationMs)}</span></h3>
${parts && markup`<p>By library and folder: ${describeParts(parts)}</p>`}${ownFunctionTable(member, ownFunctions)}${dataTable(`Hottest functions of ${member}`, columns, rows)}
${flameFigure('Flame graph', legend, { name: member, busyMs, functions, stacks })}
${files.length > 0 && markup`<p class="note">Whole:${links}${files.length > MAX_FILES && ` and ${files.length - MAX_FILES} more`}</p>`}</section>`;
}

export function ownFunctionTable(service: string, functions: readonly OwnFunction[]): Part {
  const columns = [
    { head: `code of ${service}` },
    ...numberColumns(['CPU time']),
    { head: 'where' },
    { head: 'mostly in library' },
  ];
  const rows = functions.map((each) => ({
    cells: [
      markup`<code>${each.name}</code>`,
      formatShare(each.share),
      markup`<span class="note">${placeOf(each)}</span>`,
      each.library ?? '',
    ],
  }));
  return rows.length > 0 && dataTable(`The code of ${service} with the most CPU time`, columns, rows);
}

/** Draws HEAD's calls, coloured by their change. */
export function differenceFigure(title: string, service: string, profile: ProfileDifference): Markup {
  const busyMs = sum(profile.stacks, ([caller, , ms]) => (caller === -1 ? ms : 0));
  const legend = 'callers are on top, and wider bars took more time in HEAD; red got slower, and blue got faster; click to zoom';
  return flameFigure(title, legend, { ...profile, name: service, busyMs });
}

export function flameFigure(
  title: string,
  legend: string,
  profile: Omit<FlameData, 'functions'> & Pick<MemberProfile, 'functions'>,
): Markup {
  const flames: FlameData = {
    ...profile,
    functions: profile.functions.map((each) => [each.name, placeOf(each), each.library !== undefined]),
  };
  return markup`<figure class="flames"><figcaption><h4>${title}</h4><span class="note">${legend}</span></figcaption>
<div data-flames="${JSON.stringify(flames)}" role="img" aria-label="${`Flame graph of ${profile.name}. A table above has its hottest functions.`}"></div><p class="note pointed"></p></figure>`;
}

// Creates links to the files beside run.json, if the page is in the same folder. Otherwise shows only the files' names.

import { type Part, markup } from './markup.ts';

/** Returns a link or a text for a path relative to the folder of run.json. */
export type FileLink = (path: string) => Part;

export function fileLink(isBesideResult: boolean): FileLink {
  return (path) => {
    const name = markup`<code>${path}</code>`;
    return isBesideResult && isBelow(path)
      ? markup`<a href="${path.split('/').map(encodeURIComponent).join('/')}">${name}</a>`
      : name;
  };
}

/** Whether a path stays inside the result's folder. A tampered result must not link anywhere else. */
export function isBelow(path: string): boolean {
  return !/^[/\\]|^[a-z][a-z0-9+.-]*:/i.test(path) && !path.split(/[/\\]/).includes('..');
}

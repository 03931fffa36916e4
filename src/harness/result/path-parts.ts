// Orders and classifies the parts of a request's time: the predefined ones (`PATH_PARTS`), and the tested system's own spans.

import { type CriticalPath, PATH_PARTS, type PathPart, type PathShare } from './schema.ts';

export type KnownPart = (typeof PATH_PARTS)[number];

export function isKnownPart(part: PathPart): part is KnownPart {
  return (PATH_PARTS as readonly string[]).includes(part);
}

/** Sorts parts: the predefined ones in the order of a request, then the system's spans by their share, and 'other' last. */
export function inOrder<Share extends CriticalPath['shares'][number]>(shares: readonly Share[]): Share[] {
  const place = ({ part }: Share) => {
    if (part === 'other') return Infinity;
    return isKnownPart(part) ? PATH_PARTS.indexOf(part) : PATH_PARTS.length;
  };
  return shares.toSorted((a, b) => (place(a) === place(b) ? b.share - a.share : place(a) - place(b)));
}

/** Returns the parts that have a share of at least `least` in any of the breakdowns, sorted by `inOrder`. */
export function partsOf(paths: readonly Pick<CriticalPath, 'shares'>[], least = 0): PathPart[] {
  const shares = paths.flatMap((path) => path.shares.filter(({ share }) => share > 0 && share >= least));
  return [...new Set(inOrder(shares).map(({ part }) => part))];
}

/** Whether a part is time that no span accounts for. Such a part says where the time was spent, but not on what. */
export function isRemainder({ part, kind }: Pick<PathShare, 'part' | 'kind'>): boolean {
  return part === 'other' || kind === 'queue' || kind === 'answer' || kind === 'own';
}

// Reads the style sheet's colours for drawing on a canvas.

import type { ColourName } from './chart-data.ts';

type Name = ColourName | 'text' | 'faint' | 'grid' | 'fault' | 'fault-text' | 'warmup' | 'leader' | 'surface' | `heat-${number}`;

const cache = new Map<Name, string>();

/** Returns the current colour, light or dark. */
export function colourOf(name: Name): string {
  let colour = cache.get(name);
  if (colour === undefined) {
    colour = getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();
    cache.set(name, colour);
  }
  return colour;
}

export function onThemeChange(callback: () => void): void {
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => {
    cache.clear();
    callback();
  });
}

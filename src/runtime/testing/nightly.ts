// NIGHTLY=1 adds the tests that repeat others, and lets runs draw fresh seeds.

export const isNightly = process.env['NIGHTLY'] === '1';

/** Returns the cases at night, and none otherwise. */
export function nightly<const Case>(...cases: readonly Case[]): readonly Case[] {
  return isNightly ? cases : [];
}

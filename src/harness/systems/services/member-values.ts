// Validates the values that a service's functions return for a member. This is possible only at run time.

import type { z } from 'zod';
import { errorMessage } from '../../../runtime/error-message.ts';
import { problemsOf } from '../../options/options.ts';
import type { ForMember, Member } from './options.ts';
import { LaunchError } from '../running-system.ts';

/**
 * Returns an option's value for a member, and calls the option if it is a function.
 * @throws LaunchError if the function throws or returns an invalid value
 */
export function valueFor<T, M extends Member>(option: string, schema: z.ZodType<T>, given: ForMember<T, M>, member: M): T {
  const origin = `${member.name}: ${option}`;
  if (typeof given !== 'function') return given;
  try {
    return checked(origin, schema, (given as (member: M) => T)(member));
  } catch (error) {
    if (error instanceof LaunchError) throw error;
    throw new LaunchError(`${origin} failed: ${errorMessage(error)}`, { cause: error });
  }
}

/** Validates a value that a service's function returned. @throws LaunchError if the value does not match the schema */
export function checked<T>(origin: string, schema: z.ZodType<T>, value: unknown): T {
  const parsed = schema.safeParse(value, { reportInput: true });
  if (parsed.success) return parsed.data;
  throw new LaunchError(problemsOf(parsed.error, origin).join('\n').replaceAll('the scenario must be', 'it must return'));
}

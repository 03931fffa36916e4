// The scenario's option `slugs`.

import { z } from 'zod';
import { type SlugRoute, slugRoute } from '../result/parts/routes.ts';

export const slugOptions = z.array(
  z.custom<SlugRoute>((each) => slugRoute.safeParse(each).success, 'must be an entry of `survey.slugs` in run.json'),
  'must be the list `survey.slugs` of a run.json',
);

// Schema for the routes of a load. A route is made once, where its request is first seen.

import { z } from 'zod';

const route = z.strictObject({
  name: z.string().describe("The label on every screen, such as 'POST /graphql GetCart'"),
  method: z.string(),
  path: z.string().describe("In a flow or a script, ':id' and ':slug' stand for values"),
  operation: z.string().optional().describe('A GraphQL or JSON-RPC operation, or the words of the query that choose a page'),
});
export type Route = z.infer<typeof route>;

export const loadRoute = route.extend({
  load: z.string(),
  isFixed: z.literal(true).optional().describe('The load sends only this request, whose figures are stored under its method'),
});
export type LoadRoute = z.infer<typeof loadRoute>;

export const slugRoute = z.strictObject({
  load: z.string(),
  name: z.string().describe("Such as 'GET /items/:slug'"),
  except: z.array(z.string()).describe('The routes that fit this name, but are pages of their own'),
});
export type SlugRoute = z.infer<typeof slugRoute>;

export const gatedRoute = loadRoute.pick({ load: true, name: true }).extend({ scenario: z.string() });
export type GatedRoute = z.infer<typeof gatedRoute>;

export function printRoute({ method, path, operation }: Omit<Route, 'name'>): string {
  return operation === undefined ? `${method} ${path}` : `${method} ${path} ${operation}`;
}

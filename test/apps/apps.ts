// The mature applications, each with the first command that its maintainer would type.

export interface App {
  /** Its folder, and its service in the compose file there. */
  readonly name: string;
  /** The published port. */
  readonly port: number;
  readonly database: 'postgres' | 'mariadb';
  /** The path at which it serves its OpenAPI document. Without one, the load requests the paths of `routes`. */
  readonly openapi?: string;
  readonly authorization?: string;
  /** The path of each route whose count is compared with the database's log. The load's own data must not change that count. */
  readonly routes: Readonly<Record<string, string>>;
  /** The lowest number of routes that must succeed in the timed pass. */
  readonly minRoutes: number;
}

function routesOf(paths: readonly string[], basePath = ''): App['routes'] {
  return Object.fromEntries(paths.map((path) => [`GET ${path}`, basePath + path]));
}

/** The applications of the step `apps`. */
export const USUAL_APPS = ['gitea', 'wordpress', 'wagtail'];

export const APPS: readonly App[] = [
  {
    name: 'gitea',
    port: 18_301,
    database: 'postgres',
    openapi: '/swagger.v1.json',
    authorization: `Basic ${btoa('ada:password-of-ada')}`,
    routes: routesOf(['/version', '/user', '/user/followers', '/user/keys', '/admin/hooks'], '/api/v1'),
    minRoutes: 230,
  },
  {
    name: 'wordpress',
    port: 18_302,
    database: 'mariadb',
    routes: routesOf(['/', '/note-1/', '/feed/', '/wp-json/wp/v2/posts']),
    minRoutes: 4,
  },
  {
    name: 'wagtail',
    port: 18_303,
    database: 'postgres',
    routes: routesOf(['/', '/note-1/', '/api/v2/pages/', '/admin/login/']),
    minRoutes: 4,
  },
  {
    name: 'prefect',
    port: 18_304,
    database: 'postgres',
    openapi: '/api/openapi.json',
    routes: routesOf(['/health', '/ready'], '/api'),
    minRoutes: 100,
  },
  {
    name: 'directus',
    port: 18_305,
    database: 'postgres',
    openapi: '/server/specs/oas',
    authorization: 'Bearer token-of-ada',
    routes: routesOf(['/users/me', '/folders', '/presets', '/server/info']),
    minRoutes: 50,
  },
];

/** Returns the arguments that name the system and the load, for any command. */
export function listInputs({ name, openapi, authorization, routes }: App): string[] {
  return [
    `${import.meta.dirname}/${name}`,
    ...(openapi === undefined ? Object.values(routes).map((path) => `--url=${path}`) : [`--openapi=${openapi}`, '--writes']),
    ...(authorization === undefined ? [] : ['-H', `authorization: ${authorization}`]),
  ];
}

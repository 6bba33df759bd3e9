import type { Simulation } from '../simulation.ts';
import { ApiError, type ApiRoute, badParameters, PagedRows, type RouteCall, serverError } from './call.ts';
import { normaliseBooleans, verifyParams } from './param-rules.ts';
import { runInWorker, withinProxyTimeout } from './storage-hangs.ts';

export interface RouterAnswer {
  status: number;
  reason: string;
  /** When this is undefined, the answer has no body at all. */
  body?: unknown;
  /** A body that is no JSON. */
  bytes?: Buffer;
}

/** What a route gives instead of data when the answer is a file. */
export class FileAnswer {
  readonly bytes: Buffer;
  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }
}

interface RoutePattern {
  route: ApiRoute;
  parts: string[];
}

const splitPath = (path: string) => path.split('/').filter((part) => part !== '');

/** Finds the route, then checks as Proxmox does: login, method, rights, node, parameters. */
export class ApiRouter {
  readonly #routes: RoutePattern[];
  readonly #sim: Simulation;

  constructor(sim: Simulation, routes: ApiRoute[]) {
    this.#sim = sim;
    this.#routes = routes.map((route) => ({ route, parts: splitPath(route.path) }));
  }

  find(method: string, path: string): { route: ApiRoute; params: Record<string, string> } | undefined {
    const parts = splitPath(path);
    for (const { route, parts: pattern } of this.#routes) {
      if (route.only && route.only !== this.#sim.world.pve) continue;
      if (route.method !== method || pattern.length !== parts.length) continue;
      const params: Record<string, string> = {};
      const fits = pattern.every((part, index) => {
        if (!part.startsWith('{')) return part === parts[index];
        params[part.slice(1, -1)] = decodeSegment(parts[index] as string);
        return true;
      });
      if (fits) return { route, params };
    }
    return undefined;
  }

  /** Does everything that follows the HTTP layer. `path` is without `/api2/json` and the query. */
  async answer(
    entry: string,
    method: string,
    path: string,
    authorization: string | undefined,
    params: Record<string, string>,
  ): Promise<RouterAnswer> {
    try {
      const body = await this.#run(entry, method, path, authorization, params);
      if (body instanceof FileAnswer) return { status: 200, reason: 'OK', bytes: body.bytes };
      return { status: 200, reason: 'OK', body };
    } catch (error) {
      if (error instanceof ApiError) return errorAnswer(error);
      throw error;
    }
  }

  async #run(
    entry: string,
    method: string,
    path: string,
    authorization: string | undefined,
    sent: Record<string, string>,
  ): Promise<unknown> {
    const { world } = this.#sim;
    const found = this.find(method, path);
    // Logins are not imitated, except that they need a worker.
    if (path === '/access/ticket' && world.workers.areAllHeld(entry))
      await withinProxyTimeout(
        world,
        world.workers.until(() => !world.workers.areAllHeld(entry)),
      );
    let caller = { full: '', user: '' };
    if (!found?.route.isPublic) caller = this.#sim.login(world.viewFrom(entry), authorization);
    if (!found) throw new ApiError(501, `Method '${method} ${path}' not implemented`);
    for (const [name, value] of Object.entries(found.params)) {
      if (Object.hasOwn(sent, name) && sent[name] !== value) {
        throw new ApiError(
          400,
          `Parameter verification failed - duplicate parameter '${name}' with conflicting values.`,
        );
      }
    }
    const { route } = found;
    const params = normaliseBooleans(route.rules, { ...sent, ...found.params });
    const call: RouteCall = {
      world,
      tasks: this.#sim.tasks,
      access: this.#sim.access,
      faults: this.#sim.faults,
      effects: this.#sim.effects,
      disks: this.#sim.disks,
      entry,
      node: world.node(entry),
      state: world.viewFrom(entry),
      caller,
      params,
    };
    route.checkRights?.(call);
    this.#proxy(call, found.params['node']);
    const errors = verifyParams(route.rules, params, world.pve);
    if (errors.size > 0) throw badParameters(Object.fromEntries(errors));
    const result = await runInWorker(call, method, path, () => route.run(call));
    if (result instanceof FileAnswer) return result;
    if (!(result instanceof PagedRows)) return { data: result ?? null };
    if (result.total === 0) return { data: result.data };
    return { data: result.data, total: result.total };
  }

  /** A call whose path names another node is passed on by the entry node, if it can reach it. */
  #proxy(call: RouteCall, name: string | undefined): void {
    if (name === undefined || name === 'localhost' || name === call.entry) return;
    const { world } = this.#sim;
    const target = world.nodes.get(name);
    if (!target) {
      throw serverError(
        `hostname lookup '${name}' failed - failed to get address info for: ${name}: Temporary failure in name resolution`,
      );
    }
    if (!world.reaches(call.entry, name)) throw new ApiError(595, 'No route to host', { bare: true });
    const trouble = this.#sim.proxyTrouble.get(name);
    if (trouble) throw new ApiError(trouble.status, trouble.reason, { bare: true });
    call.node = target;
    call.state = world.viewFrom(name);
  }
}

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

/** The reason phrase is the first line of the message; the body has all of it. */
export function errorAnswer(error: ApiError): RouterAnswer {
  const reason = (error.message.split('\n')[0] ?? '').replace(/[^\t\x20-\x7e\x80-\xff]/g, '?');
  if (error.bare) return { status: error.status, reason };
  let { message } = error;
  if (error.status !== 501 && !message.endsWith('\n')) message += '\n';
  return { status: error.status, reason, body: { data: null, errors: error.errors, message } };
}

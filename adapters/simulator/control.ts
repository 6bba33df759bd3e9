import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Simulator } from './index.ts';
import { demoTroubles } from './troubles.ts';

/**
 * A test aid, not part of Proxmox: a plain HTTP port on loopback through which a test in another process looks at
 * the world and breaks things. See README.md for the list.
 */
export interface ControlServer {
  url: string;
  close(): Promise<void>;
}

type Body = Record<string, unknown>;
type Action = (simulator: Simulator, body: Body) => unknown;

const requireText = (body: Body, key: string): string => {
  const value = body[key];
  if (typeof value !== 'string') throw new TypeError(`${key} must be text`);
  return value;
};

const outageMode = (body: Body) => (body.how === 'hang' ? 'hang' : 'refuse');

/** Paths come as text; `/…/` is read as a regular expression. */
function readMatch(body: Body): Body {
  const found = { ...((body.match ?? {}) as Body) };
  const path = found.path;
  if (typeof path === 'string' && path.length > 2 && path.endsWith('/') && path.startsWith('/^'))
    found.path = new RegExp(path.slice(1, -1));
  return found;
}

const queries: Record<string, (simulator: Simulator) => unknown> = {
  '/requests': (simulator) => simulator.requests,
  '/effects': (simulator) => simulator.effects.all,
  '/guests': (simulator) => [...simulator.world.state.guests.values()],
  '/volumes': (simulator) => simulator.world.volumes,
  '/replication': (simulator) => [...simulator.world.state.jobs.values()],
  '/ha': (simulator) => ({
    resources: [...simulator.world.state.ha.resources.values()],
    manager: simulator.world.state.ha.manager,
  }),
  '/nodes': (simulator) =>
    [...simulator.world.nodes.values()].map(({ name, powered, side }) => ({
      name,
      powered,
      side,
      url: simulator.url(name),
      votes: simulator.world.votes(name),
      quorate: simulator.world.quorate(name),
    })),
  '/tasks': (simulator) => simulator.nodes.flatMap((node) => simulator.tasks.of(node)),
  '/troubles': (simulator) => demoTroubles.map(({ id, label, isWell }) => ({ id, label, well: isWell(simulator) })),
};

function switchTrouble(simulator: Simulator, body: Body): void {
  const found = demoTroubles.find(({ id }) => id === requireText(body, 'id'));
  if (!found) throw new TypeError(`no such trouble; there are ${demoTroubles.map(({ id }) => id).join(', ')}`);
  if (body.well === true) found.end(simulator);
  else found.begin(simulator);
}

const actions: Record<string, Action> = {
  '/unplug': (simulator, body) => simulator.unplug(requireText(body, 'node'), outageMode(body)),
  '/plug': (simulator, body) => simulator.plug(requireText(body, 'node')),
  '/silence': (simulator, body) => simulator.silence(requireText(body, 'node'), outageMode(body)),
  '/unsilence': (simulator, body) => simulator.unsilence(requireText(body, 'node')),
  '/partition': (simulator, body) => simulator.partition(...(body.groups as string[][])),
  '/heal': (simulator) => simulator.heal(),
  '/link': (simulator, body) =>
    simulator.switchLink(requireText(body, 'node'), body.link === 1 ? 1 : 0, body.on === true),
  '/fault/request': (simulator, body) =>
    simulator.onRequest(readMatch(body), body.fault as Parameters<Simulator['onRequest']>[1]),
  '/fault/task': (simulator, body) =>
    simulator.onTask(readMatch(body), body.fault as Parameters<Simulator['onTask']>[1]),
  '/fault/clear': (simulator) => simulator.faults.clear(),
  '/kill-task': (simulator, body) => simulator.killTask(requireText(body, 'upid')),
  '/fill-storage': (simulator, body) =>
    simulator.fillStorage(requireText(body, 'node'), requireText(body, 'storage'), Number(body.free ?? 0)),
  '/drain-storage': (simulator, body) => simulator.world.drain(requireText(body, 'node'), requireText(body, 'storage')),
  '/trouble': switchTrouble,
  '/drop-template': (simulator, body) =>
    simulator.dropTemplate(requireText(body, 'volid'), body.node as string | undefined),
  '/expire-token': (simulator, body) => simulator.expireToken(requireText(body, 'id')),
  '/withdraw-token': (simulator, body) => simulator.withdrawToken(requireText(body, 'id')),
  '/revoke': (simulator, body) => simulator.revoke(requireText(body, 'ugid'), requireText(body, 'path')),
  '/ha-round': (simulator) => simulator.haRound(),
  '/replication-round': (simulator) => simulator.replicationRound(),
};

async function readBody(request: IncomingMessage): Promise<Body> {
  let text = '';
  for await (const chunk of request) text += String(chunk);
  return text === '' ? {} : (JSON.parse(text) as Body);
}

async function answer(simulator: Simulator, request: IncomingMessage): Promise<{ status: number; body: unknown }> {
  const path = new URL(request.url ?? '/', 'http://control').pathname;
  const query = request.method === 'GET' && Object.hasOwn(queries, path) ? queries[path] : undefined;
  if (query) return { status: 200, body: query(simulator) };
  const action = request.method === 'POST' && Object.hasOwn(actions, path) ? actions[path] : undefined;
  if (!action)
    return {
      status: 404,
      body: {
        error: `no such control: ${request.method} ${path}`,
        looks: Object.keys(queries),
        acts: Object.keys(actions),
      },
    };
  try {
    await action(simulator, await readBody(request));
    return { status: 200, body: { done: true } };
  } catch (error) {
    return { status: 400, body: { error: (error as Error).message } };
  }
}

/** Maps and sets are written as objects and lists. */
function serializeCollections(_key: string, value: unknown): unknown {
  if (value instanceof Map) return Object.fromEntries(value);
  if (value instanceof Set) return [...value];
  return value;
}

export async function startControlServer(simulator: Simulator): Promise<ControlServer> {
  const server: Server = createServer((request: IncomingMessage, response: ServerResponse) => {
    answer(simulator, request).then(
      ({ status, body }) =>
        response
          .writeHead(status, { 'Content-Type': 'application/json' })
          .end(JSON.stringify(body, serializeCollections)),
      (error: unknown) => response.writeHead(500).end(String(error)),
    );
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close: () =>
      new Promise((resolve) => {
        server.closeAllConnections();
        server.close(() => resolve());
      }),
  };
}

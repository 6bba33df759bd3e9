import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { userConfigWarnings, validAcl } from '../../../adapters/simulator/cluster/user-config.ts';
import type { Simulator } from '../../../adapters/simulator/index.ts';

/** `pveum` and `pvesh` for a node. They change the simulator at once, so a token has the rights that a script gave it. */

function answer(simulator: Simulator, line: string): unknown {
  const { state } = simulator.world;
  const [command = '', ...options] = line.split(' --');
  const option = (name: string) => options.find((each) => each.startsWith(`${name} `))?.slice(name.length + 1);
  const list = (name: string) => option(name)?.split(/[ ,]+/) ?? [];
  const add = <T>(map: Map<string, T>, id: string, value: T) => {
    if (map.has(id)) throw new Error(`${id} already exists`);
    map.set(id, value);
  };
  const remove = (map: Map<string, unknown>, id: string) => {
    if (!map.delete(id)) throw new Error(`${id} does not exist`);
    // The rights of a token stay.
    if (map !== state.tokens) state.acl = state.acl.filter(({ ugid, role }) => ugid !== id && role !== id);
  };
  const commands: Record<string, (first: string, second: string) => unknown> = {
    'user list': () => [...state.users.values()],
    'user add': (userid) => add(state.users, userid, { userid, enable: true, expire: 0 }),
    'user modify': () => undefined,
    'user delete': (userid) => remove(state.users, userid),
    'user token list': (owner) =>
      [...state.tokens.values()]
        .filter(({ user }) => user === owner)
        .map(({ tokenid, expire, privsep }) => ({ tokenid, expire, privsep: +privsep })),
    'user token add'(user, tokenid) {
      const token = { id: `${user}!${tokenid}`, user, tokenid, secret: randomUUID() };
      add(state.tokens, token.id, { ...token, privsep: option('privsep') !== '0', expire: +(option('expire') ?? 0) });
      return { 'full-tokenid': token.id, value: token.secret };
    },
    'user token remove': (user, tokenid) => remove(state.tokens, `${user}!${tokenid}`),
    'role list': () => [...state.roles.keys()].map((roleid) => ({ roleid })),
    'role add': (id) => add(state.roles, id, { privs: list('privs'), special: false }),
    'role modify': (id) => void state.roles.get(id)!.privs.push(...list('privs')),
    'role delete': (id) => remove(state.roles, id),
    'acl list': () =>
      validAcl(state).map(({ role, propagate, ...rest }) => ({ ...rest, roleid: role, propagate: +propagate })),
    'acl modify'(path) {
      for (const role of list('roles'))
        for (const ugid of [...list('users'), ...list('tokens')])
          state.acl.push({ path, role, ugid, propagate: option('propagate') !== '0' });
    },
    'acl delete'(path) {
      const isMeant = (role: string, ugid: string) => list('roles').includes(role) && list('tokens').includes(ugid);
      state.acl = state.acl.filter((entry) => entry.path !== path || !isMeant(entry.role, entry.ugid));
    },
    'get /cluster/options': () => ({}),
    'get /nodes': () => simulator.nodes.map((node) => ({ node })),
    'get /access/roles/': (id) => Object.fromEntries(state.roles.get(id)!.privs.map((name) => [name, 1])),
    'get /cluster/notifications/': () => [],
  };
  const name = Object.keys(commands).find((start) => command.startsWith(start));
  if (!name) throw new Error(`unknown command: ${line}`);
  const [first = '', second = ''] = command.slice(name.length).trim().split(' ');
  if (!/^get | list$/.test(name)) state.acl = validAcl(state);
  return commands[name]!(first, second);
}

/** Resolves to the text of the program. */
export async function servePveum(simulator: Simulator): Promise<string> {
  const server = createServer((socket) =>
    socket.once('data', (line) => {
      socket.write(
        userConfigWarnings(simulator.world.state)
          .map((warning) => `warn ${warning}\n`)
          .join(''),
      );
      try {
        socket.end(`0 ${JSON.stringify(answer(simulator, String(line).trim())) ?? ''}\n`);
      } catch (error) {
        socket.end(`1 ${String(error)}\n`);
      }
    }),
  );
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return `#!/bin/bash
[ $UID = 0 ] || { echo 'please run as root' >&2; exit 1; }
exec 3<> /dev/tcp/127.0.0.1/${(server.address() as AddressInfo).port}
echo "$*" >&3
while read -r code text <&3 && [ "$code" = warn ]; do echo "$text" >&2; done
[ -z "$text" ] || echo "$text" >&$((code + 1))
exit "$code"
`;
}

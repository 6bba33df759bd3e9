import { type Route, refuse } from './discord-errors.ts';
import { barred } from './discord-permissions.ts';
import { type DiscordWorld, wireChannel, wireMember } from './discord-world.ts';

/** What only the set-up of a bot asks for: its servers, and channels and members by name. */

const isOn = (world: DiscordWorld, guild: string | undefined): boolean => world.invited && guild === world.guildId;

export const setupRoutes: Route[] = [
  {
    operation: 'list-guilds',
    method: 'GET',
    path: /^\/users\/@me\/guilds$/,
    run: (_, world) => {
      const own = { id: world.guildId, name: 'stand-in', icon: null, banner: null, owner: false };
      return { status: 200, json: world.invited ? [{ ...own, permissions: '0', features: [] }] : [] };
    },
  },
  {
    operation: 'list-channels',
    method: 'GET',
    path: /^\/guilds\/(\d+)\/channels$/,
    run: ({ at }, world) => {
      if (!isOn(world, at[0])) return refuse(404, 10004, 'Unknown Guild');
      // Threads and direct messages are no channels of the server. Those that the bot cannot view are left out too.
      const own = [...world.channels.values()].filter(
        ({ id, type }) => type !== 1 && type !== 11 && !barred(world, id),
      );
      return { status: 200, json: own.map((one) => wireChannel(one, world)) };
    },
  },
  {
    operation: 'search-members',
    method: 'GET',
    path: /^\/guilds\/(\d+)\/members\/search$/,
    run: ({ at, query }, world) => {
      if (!isOn(world, at[0])) return refuse(404, 10004, 'Unknown Guild');
      const begin = (query.get('query') ?? '').toLowerCase();
      if (begin === '') return refuse(400, 50035, 'Invalid Form Body');
      const found = [...world.members.values()].filter(({ username }) => username.toLowerCase().startsWith(begin));
      return {
        status: 200,
        json: found.slice(0, Number(query.get('limit') ?? 1)).map((one) => wireMember(one, world)),
      };
    },
  },
];

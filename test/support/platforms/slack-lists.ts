import { refused } from './slack-posting.ts';
import type { Json, SlackWorld } from './slack-world.ts';

/** Lists of channels and people, page by page, and joining a channel. */
type Method = (args: Json, world: SlackWorld) => Json;

/** Slack takes at most 999 and may give fewer than asked for. */
function page(rows: readonly Json[], { limit = 100, cursor = '' }: Json, name: string): Json {
  const size = Number(limit);
  if (!(size > 0 && size < 1000)) return refused('invalid_limit');
  const start = cursor === '' ? 0 : Number(Buffer.from(String(cursor), 'base64').toString().replace('from:', ''));
  if (!Number.isInteger(start)) return refused('invalid_cursor');
  const end = start + Math.min(size, 200);
  const next_cursor = end < rows.length ? Buffer.from(`from:${end}`).toString('base64') : '';
  return { ok: true, [name]: rows.slice(start, end), response_metadata: { next_cursor } };
}

const channels: Method = (args, world) => {
  const ids = new Set([...world.channels, ...world.listed.keys()]);
  const rows = [...ids].map((id) => {
    const { name = id.toLowerCase(), isPrivate = false } = world.listed.get(id) ?? {};
    const is_archived = world.rules.get(id)?.refuses === 'is_archived';
    return { id, name, is_channel: true, is_private: isPrivate, is_archived, is_member: world.channels.has(id) };
  });
  const types = String(args.types ?? 'public_channel').split(',');
  const shown = rows.filter(
    ({ is_private, is_archived, is_member }) =>
      types.includes(is_private ? 'private_channel' : 'public_channel') &&
      (!is_private || is_member) &&
      !(is_archived && String(args.exclude_archived) === 'true'),
  );
  return page(shown, args, 'channels');
};

const join: Method = ({ channel }, world) => {
  const id = String(channel);
  const listed = world.listed.get(id);
  if (!world.channels.has(id) && (!listed || listed.isPrivate)) return refused('channel_not_found');
  world.channels.add(id);
  return { ok: true, channel: { id } };
};

const people: Method = (args, world) => {
  const own = { id: world.botUser, name: 'bascule', deleted: false, is_bot: true, profile: { real_name: 'Bascule' } };
  const rows = [...world.users.values()].map(({ id, name, deleted }) => ({
    id,
    name: name.toLowerCase().replaceAll(' ', '.'),
    deleted,
    is_bot: false,
    profile: { real_name: name, display_name: name },
  }));
  return page([own, ...rows], args, 'members');
};

export const listMethods: Record<string, Method> = {
  'conversations.list': channels,
  'conversations.join': join,
  'users.list': people,
  'bots.info': ({ bot }, world) =>
    bot === world.botId
      ? { ok: true, bot: { id: world.botId, app_id: world.appId, user_id: world.botUser, name: 'Bascule' } }
      : refused('bot_not_found'),
};

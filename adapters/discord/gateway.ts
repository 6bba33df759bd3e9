import {
  type APIInteraction,
  Client,
  DiscordjsErrorCodes,
  Events,
  GatewayCloseCodes,
  GatewayDispatchEvents,
  GatewayIntentBits,
  type GatewayReadyDispatchData,
  Options,
} from 'discord.js';
import { RECONNECT_MS } from '../../src/core/chat.ts';
import type { Clock } from '../../src/core/clock.ts';
import { Failed, type Failure, fail, failure } from '../../src/core/failure.ts';
import { explained, networkCode } from './errors.ts';
import type { Log } from './events.ts';
import { inviteUrl } from './invitation.ts';
import { RETRIES, restOptions } from './rest.ts';
import type { sessionPauses } from './session-pauses.ts';

const WHAT = 'Discord was not connected';
const NOTHING_COMES = 'Discord sends no commands and clicks any more';
const READY_WITHIN_MS = 30_000;

/** We keep nothing of what discord.js could remember: interactions carry all we need, roles are asked for freshly. */
const NOTHING_KEPT = Options.cacheWithLimits({
  ApplicationCommandManager: 0,
  GuildMemberManager: 0,
  MessageManager: 0,
  ReactionManager: 0,
  ThreadManager: 0,
  ThreadMemberManager: 0,
  UserManager: 0,
});

/** Interactions come without any intent; that the bot was removed from its server comes with the one of servers. */
export function newClient(apiUrl: string, pauses: ReturnType<typeof sessionPauses>): Client {
  return new Client({
    intents: [GatewayIntentBits.Guilds],
    // Nothing of ours waits for what the server looks like.
    waitGuildTimeout: 0,
    allowedMentions: { parse: [] },
    enforceNonce: true,
    makeCache: NOTHING_KEPT,
    rest: restOptions(apiUrl, RETRIES),
    ws: { buildIdentifyThrottler: () => pauses },
  });
}

export interface Connection {
  /** The bot's own user id. */
  readonly self: string;
}

/**
 * Logs in and resolves once Discord says READY; throws Failed with what to do. Afterwards discord.js keeps the
 * connection: it resumes after op 7, op 9 and dropped sockets, and missed interactions are replayed.
 */
export async function connect(client: Client, botToken: string, guildId: string, clock: Clock): Promise<Connection> {
  const over = new AbortController();
  const ready = new Promise<GatewayReadyDispatchData>((resolve) =>
    client.ws.once(GatewayDispatchEvents.Ready, (data: GatewayReadyDispatchData) => resolve(data)),
  );
  const refused = new Promise<number>((resolve) => client.once(Events.ShardDisconnect, ({ code }) => resolve(code)));
  const late = clock.wait(READY_WITHIN_MS, over.signal).then(() => 'late' as const);
  try {
    const login = client.login(botToken).then(() => ready);
    // The loser of the race still settles later: its rejection has been told by then or does not matter.
    login.catch(() => {});
    const outcome = await Promise.race([login, refused, late]);
    if (outcome === 'late') return fail('unavailable', silent);
    if (typeof outcome === 'number') throw new Failed(closedWith(outcome));
    return accepted(outcome, guildId);
  } catch (error) {
    if (isBadToken(error)) throw new Failed(badToken(WHAT));
    throw explained(error, WHAT);
  } finally {
    over.abort();
  }
}

const silent = { what: WHAT, why: 'Discord did not answer within 30 s', next: 'status: https://discordstatus.com' };

function accepted({ user, guilds, application }: GatewayReadyDispatchData, guildId: string): Connection {
  if (guilds.some((guild) => guild.id === guildId)) return { self: user.id };
  throw new Failed(notThere(application.id, guildId, WHAT));
}

function notThere(application: string, guildId: string, what: string): Failure {
  return failure('not-found', {
    what,
    why: `the bot is not a member of the server ${guildId}`,
    next: `invite it: ${inviteUrl(application)}`,
  });
}

/**
 * Calls `onChange` with the reason when somebody removes the bot from its server, and without one when it is back. A server
 * that is only `unavailable` has an outage. What happened during a cut connection is in the next READY.
 */
export function watchMembership(
  client: Client,
  guildId: string,
  log: Log,
  onChange: (why: Failure | undefined) => void,
): void {
  let application = '';
  let away = false;
  const see = (isThere: boolean) => {
    if (away !== isThere) return;
    away = !isThere;
    const why = isThere ? undefined : notThere(application, guildId, NOTHING_COMES);
    if (why) log({ level: 'error', says: 'the bot was removed from its Discord server', next: why.next });
    else log({ level: 'info', says: 'the bot is on its Discord server again' });
    onChange(why);
  };
  client.ws.on(GatewayDispatchEvents.Ready, (data: GatewayReadyDispatchData) => {
    // The first one decides whether the start works.
    if (application !== '') see(data.guilds.some(({ id }) => id === guildId));
    application = data.application.id;
  });
  client.ws.on(GatewayDispatchEvents.GuildCreate, ({ id }: { id: string }) => id === guildId && see(true));
  client.ws.on(
    GatewayDispatchEvents.GuildDelete,
    ({ id, unavailable }: { id: string; unavailable?: boolean }) => id === guildId && !unavailable && see(false),
  );
}

function isBadToken(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === DiscordjsErrorCodes.TokenInvalid;
}

const badToken = (what: string): Failure =>
  failure('refused', {
    what,
    why: 'Discord does not know this bot token',
    next: 'make a new one: Developer Portal, Bot, Reset Token. Put it into the config and restart the bot',
  });

/**
 * Close codes after which Discord wants no new try, in words: docs, "Gateway Close Event Codes". discord.js ends the
 * connection for good with these six, and comes back after every other one.
 */
function closedWith(code: number, what = WHAT): Failure {
  if (code === GatewayCloseCodes.AuthenticationFailed) return badToken(what);
  if (code === GatewayCloseCodes.DisallowedIntents) {
    return failure('refused', {
      what,
      why: 'Discord refuses the intents that the bot needs (4014)',
      next: 'turn them on: Developer Portal, Bot, Privileged Gateway Intents. Then restart the bot',
    });
  }
  const why = `${REASONS[code] ?? 'Discord closed the connection'} (${code})`;
  return failure('refused', { what, why, next: 'install the newest release and restart the bot' });
}

const REASONS: Readonly<Record<number, string>> = {
  [GatewayCloseCodes.InvalidShard]: 'Discord refuses the shard that the bot asked for',
  [GatewayCloseCodes.ShardingRequired]: 'this bot is on too many servers for one connection',
  [GatewayCloseCodes.InvalidAPIVersion]: 'Discord no longer speaks the version of its API that this release uses',
  [GatewayCloseCodes.InvalidIntents]: 'Discord does not know the intents that the bot asks for',
};

/**
 * Tells the log what the connection goes through; without listeners an `error` event would end the process. What it
 * returns says why no command and no click arrives: Discord has ended the connection for good, or it stays cut.
 */
export function watch(client: Client, log: Log, clock: Clock): () => Failure | undefined {
  const told = (says: string) => (error: Error) => log({ level: 'warn', says, reason: networkCode(error) });
  client.on(Events.Error, told('discord.js reports an error'));
  client.on(Events.ShardError, told('the connection to Discord failed'));
  // discord.js tries again every half second and says so each time; one line per outage is enough.
  let cutAt: number | undefined;
  let ended: Failure | undefined;
  client.on(Events.ShardReconnecting, () => {
    if (cutAt === undefined) log({ level: 'warn', says: 'the connection to Discord is cut; reconnecting' });
    cutAt ??= clock.now();
  });
  const back = (says: string, facts: object) => {
    if (cutAt !== undefined) log({ level: 'info', says, ...facts });
    cutAt = undefined;
  };
  client.on(Events.ShardResume, (_, replayed) => back('the Discord session was resumed', { replayed }));
  client.on(Events.ShardReady, () => back('Discord has given a new session', {}));
  client.on(Events.ShardDisconnect, ({ code }) => {
    const why = closedWith(code, NOTHING_COMES);
    const says = 'Discord ended the connection for good: commands and buttons there no longer work';
    log({ level: 'error', says, code, reason: why.why, next: why.next });
    ended = why;
  });
  const staysCut = () => cutAt !== undefined && clock.now() - cutAt >= RECONNECT_MS;
  return () => ended ?? (staysCut() ? STAYS_CUT : undefined);
}

const STAYS_CUT = failure('unavailable', {
  what: NOTHING_COMES,
  why: 'the connection to its gateway is cut',
  next: 'check the way to Discord, and https://discordstatus.com. The bot keeps trying',
});

/**
 * Calls `receive` with each interaction as it came over the wire. discord.js then sees a packet of a kind it does not
 * know: it would build objects that nobody reads, while the acknowledgement waits to be sent.
 */
export function onInteraction(client: Client, receive: (interaction: APIInteraction) => void): void {
  client.on(Events.Raw, (packet: { t: string; readonly d: APIInteraction }) => {
    if (packet.t !== GatewayDispatchEvents.InteractionCreate) return;
    packet.t = 'INTERACTION_TAKEN';
    receive(packet.d);
  });
}

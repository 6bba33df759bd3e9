import { afterAll, beforeAll, expect, test } from 'vitest';
import { NODE_UNREACHABLE } from '../../src/core/text/common-words.ts';
import { awaitedLater } from '../support/awaited-later.ts';
import { type Postgres, startPostgres } from '../support/fakes/postgres.ts';
import { type BotProcess, type CrashWorld, lookInto, openCrashWorld, until } from './crash-world.ts';

/** Two bots on one PostgreSQL: one leads, the other stands by and takes over when the first is gone. */
let crashWorld: CrashWorld;
let postgres: Postgres | undefined;
beforeAll(async () => {
  postgres = await startPostgres();
  crashWorld = await openCrashWorld(400);
});
afterAll(async () => {
  await crashWorld?.close();
  await postgres?.stop();
});

const made = (hostname: string) =>
  [...crashWorld.simulator.world.state.guests.values()].filter((guest) => guest.config['hostname'] === hostname);
const creates = () => crashWorld.simulator.effects.count('create');

test('a standby takes over a run in progress when the leader is killed, and finishes it once', async ({ skip }) => {
  if (!postgres) return skip('no PostgreSQL on this machine');
  const store = { url: postgres.url };
  const before = creates();
  const first = await crashWorld.bot(store);
  const second = awaitedLater(crashWorld.bot(store));
  await crashWorld.says('oscar', 'ct create hostname:takeover-1 node:ovh1');
  await crashWorld.clicks('alice', 'Approve', 'takeover-1');
  await until('the create has begun', () => (creates() > before ? true : undefined));
  expect((await lookedAt(store)).map((request) => request.state)).toEqual(['running']);
  await first.kill();
  const heir = await second;
  expect(heir.lines).toContain('ready');
  await until('the heir finishes the run', async () =>
    (await lookedAt(store)).find((request) => request.state === 'done'),
  );
  expect(made('takeover-1')).toHaveLength(1);
  expect(creates() - before).toBe(1);
  const results = () =>
    crashWorld.seen().filter((text) => text.includes('takeover-1') && text.includes('approved by alice'));
  await until('the card and the notification', () => (results().length > 1 ? true : undefined));
  expect(results()).toHaveLength(2);
  await crashWorld.says('oscar', 'whoami');
  await heir.kill();
});

test('a leader whose session PostgreSQL ends stops writing, and the run is finished by the next', async ({ skip }) => {
  if (!postgres) return skip('no PostgreSQL on this machine');
  const store = { url: postgres.url };
  const before = creates();
  const first = await crashWorld.bot(store);
  const second = awaitedLater(crashWorld.bot(store));
  await crashWorld.says('oscar', 'ct create hostname:takeover-2 node:ovh1');
  await crashWorld.clicks('alice', 'Approve', 'takeover-2');
  await until('the create has begun', () => (creates() > before ? true : undefined));
  await cutLeader(postgres.url);
  await first.ended;
  expect(first.process.exitCode).toBe(3);
  const heir = await second;
  expect(heir.lines).toContain('ready');
  await until(
    'the heir finishes the run',
    async () => (await lookedAt(store)).every((request) => request.state === 'done') || undefined,
  );
  expect(made('takeover-2')).toHaveLength(1);
  expect(creates() - before).toBe(1);
});

test('a webhook that reaches the standby is answered at once, and told by the leader, once', async ({ skip }) => {
  if (!postgres) return skip('no PostgreSQL on this machine');
  const store = { url: await postgres.fresh() };
  const secret = 'correct-horse-battery';
  const leader = await crashWorld.bot(store, {}, secret);
  const standby = awaitedLater(crashWorld.bot(store, {}, secret));
  const hook = await until('the standby listens', () => hookOf(crashWorld.started().at(-1)!));
  expect(hook).not.toBe(hookOf(leader));
  const fencing = {
    type: 'fencing',
    severity: 'error',
    title: "Trying to fence node 'ovh2' ",
    message: "Status:    Try to fence node 'ovh2'\n",
    fields: { hostname: 'ovh2' },
  } as const;
  expect(await crashWorld.simulator.notify(hook, 'wrong-horse-battery', fencing)).toBe(403);
  expect(await crashWorld.simulator.notify(hook, secret, fencing)).toBe(202);
  const told = () => crashWorld.seen().filter((text) => text.includes(`${NODE_UNREACHABLE}: ovh2, HA is fencing it`));
  await until('the leader tells it', () => (told().length > 0 ? true : undefined));
  expect(told()).toHaveLength(1);
  await leader.kill();
  await (await standby).kill();
});

/** Where that bot listens for webhooks, as it logs it. */
function hookOf({ lines }: BotProcess): string | undefined {
  const line = lines.find((one) => one.includes('listens for webhooks'));
  return line && `${JSON.parse(line).url}/hooks/pve/off`;
}

async function lookedAt(store: { readonly url: string }) {
  const look = await lookInto(store);
  const requests = await look.requests();
  await look.close();
  return requests;
}

/** What an administrator's pg_terminate_backend, or a network that drops the session, does to the leader. */
async function cutLeader(url: string): Promise<void> {
  const { default: pg } = await import('pg');
  const client = new pg.Client({ connectionString: url });
  await client.connect();
  const { rowCount } = await client.query(
    "select pg_terminate_backend(pid) from pg_locks where locktype = 'advisory' and granted",
  );
  expect(rowCount).toBe(1);
  await client.end();
}

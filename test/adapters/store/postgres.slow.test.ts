import { once } from 'node:events';
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { examineStore } from '../../../adapters/store/doctor.ts';
import { openStore } from '../../../adapters/store/index.ts';
import { connectPostgresClient } from '../../../adapters/store/postgres.ts';
import { type Failed, plainFailure } from '../../../src/core/failure.ts';
import { openWorld } from '../../support/fakes/bot-world.ts';
import { startPostgres } from '../../support/fakes/postgres.ts';
import {
  hasHaproxy,
  hasPgbouncer,
  startBreakingLine,
  startHaproxy,
  startPgbouncer,
} from '../../support/fakes/postgres-proxies.ts';

/** PostgreSQL as sites run it: behind HAProxy or PgBouncer, with time limits, and set up by somebody else. */

const started = await startPostgres();
afterAll(() => started?.stop());

async function useStore(url: string) {
  const store = await openStore({ url });
  onTestFinished(() => store.close());
  return store;
}

/** Returns the cause, which `doctor` and the start must both name. */
async function problemOf(url: string): Promise<string> {
  const [finding] = await examineStore({ url });
  const { failure } = (await useStore(url).catch((error: unknown) => error)) as Failed;
  expect(finding).toMatchObject({ state: 'wrong', says: failure.why, remedy: failure.next });
  const { why, next } = plainFailure(failure);
  return `${why}. Next: ${next}`;
}

async function runIn(url: string, statement: string): Promise<void> {
  const client = await connectPostgresClient(url);
  await client.query(statement).finally(() => client.end());
}

describe.skipIf(!started)('PostgreSQL', () => {
  const postgres = started!;
  const nameOf = (url: string) => new URL(url).pathname.slice(1);

  /** A bare connection that is opened after the bot's is cut after them, if they are cut at all. */
  async function expectLeadToOutlastIdleLimit(url: string): Promise<void> {
    const [leader, standby] = [await useStore(url), await useStore(url)];
    const lost: string[] = [];
    expect(await leader.lead((why) => lost.push(why))).toBe(true);
    await leader.saveSetting('seen', 'before');
    await once(await connectPostgresClient(url), 'error');
    expect(await standby.lead(() => undefined)).toBe(false);
    await leader.saveSetting('seen', 'after');
    expect([await standby.setting('seen'), lost]).toEqual(['after', []]);
  }

  test('the leader keeps its lead beyond idle_session_timeout', async () => {
    const url = await postgres.fresh();
    await postgres.ask(`alter database ${nameOf(url)} set idle_session_timeout = '1500ms'`);
    await expectLeadToOutlastIdleLimit(url);
  });

  test.skipIf(!hasHaproxy)('the leader keeps its lead behind an HAProxy that cuts idle connections', async () => {
    await expectLeadToOutlastIdleLimit((await startHaproxy(await postgres.fresh(), 4000)).url);
  });

  /** The bot reaches the database by `way` and stands by for another process. Meanwhile `trouble` happens. */
  async function expectStandbyToLeadAfter(
    url: string,
    way: string,
    trouble: (endLeader: () => Promise<void>, standbyComplains: () => Promise<void>) => Promise<void>,
  ): Promise<void> {
    const world = await openWorld({ store: { url: way } });
    onTestFinished(() => world.close());
    const other = await openStore({ url });
    const logs = (text: string) => expect.poll(() => world.logged.join('')).toContain(text);
    let turning: NodeJS.Timeout | undefined;
    onTestFinished(() => clearInterval(turning));
    await Promise.all([
      world.restart(async () => void (await expect.poll(() => other.lead(() => undefined)).toBe(true))),
      logs('standing by').then(() => {
        turning = setInterval(() => world.clock.passes(5000), 50);
        return trouble(
          () => other.close(),
          () => logs('the standby cannot reach the store'),
        );
      }),
    ]);
    expect(world.bot.connected).toBe(true);
    expect(world.logged.join('')).not.toContain('BROKEN');
    await world.store.saveSetting('seen', 'after');
  }

  test.skipIf(!hasHaproxy)('a standby waits while HAProxy is away, and leads afterwards', async () => {
    const url = await postgres.fresh();
    const haproxy = await startHaproxy(url, 60_000);
    await expectStandbyToLeadAfter(url, haproxy.url, async (endLeader, standbyComplains) => {
      await haproxy.stop();
      await standbyComplains();
      await endLeader();
      await startHaproxy(url, 60_000, Number(new URL(haproxy.url).port));
    });
  });

  test.each([
    ['set tcp_keepalives_idle', 'all are cut'],
    ['pg_try_advisory_lock', 'all are cut'],
    ['update leader set epoch = epoch + 1', 'all are cut'],
    ['update leader set epoch = epoch + 1', 'it is cut'],
    ['request_counts', 'all are cut'],
    ['delete from "owners"', 'it is cut'],
  ] as const)('a standby whose line breaks at %j, where %s, tries again and leads', async (statement, fault) => {
    const url = await postgres.fresh();
    const line = await startBreakingLine(url);
    await expectStandbyToLeadAfter(url, line.url, async (endLeader, standbyComplains) => {
      const broken = line.breakAt(statement, fault);
      // Each try begins with these. If the leader ended first, a try that is already past them would get the lead.
      if (/keepalives|advisory_lock/.test(statement)) await broken;
      await Promise.all([broken, endLeader()]);
      await standbyComplains();
    });
  });

  test('a connection of the pool that breaks at its first statement is given back, so that the store can close', async () => {
    const line = await startBreakingLine(await postgres.fresh());
    await Promise.all([
      line.breakAt('set tcp_keepalives_idle', 'it is cut'),
      expect(openStore({ url: line.url })).rejects.toMatchObject({ failure: { kind: 'unavailable' } }),
    ]);
  });

  test('a question for the lead that gets no answer is given up, and the next one is answered', async () => {
    const line = await startBreakingLine(await postgres.fresh());
    const store = await useStore(line.url);
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const silence = line.breakAt('pg_try_advisory_lock', 'it falls silent');
    await Promise.all([
      expect(store.lead(() => undefined)).rejects.toMatchObject({ failure: { kind: 'unavailable' } }),
      silence.then(() => vi.advanceTimersByTime(20_000)),
    ]);
    vi.useRealTimers();
    expect(await store.lead(() => undefined)).toBe(true);
  });

  test
    .skipIf(!hasPgbouncer)
    .each(['pool_mode = transaction', 'pool_mode = transaction\nserver_round_robin = 1', 'pool_mode = statement'])(
    'PgBouncer with %j is named',
    async (settings) => {
      const { url } = await startPgbouncer(await postgres.fresh(), settings);
      // Other clients have left several connections to the server in its pool.
      await Promise.all([1, 2, 3].map(() => runIn(url, 'select pg_sleep(0.2)')));
      expect(await problemOf(url)).toMatch(/^a pooler in transaction mode .* pool_mode = session/);
    },
  );

  test.skipIf(!hasPgbouncer)('PgBouncer in session mode works', async () => {
    const { url } = await startPgbouncer(await postgres.fresh(), 'pool_mode = session');
    expect(await examineStore({ url })).toMatchObject([{ state: 'ok' }]);
    expect(await (await useStore(url)).lead(() => undefined)).toBe(true);
    expect(await (await useStore(url)).lead(() => undefined)).toBe(false);
  });

  test('LATIN1 is named, and SQL_ASCII works', async () => {
    for (const encoding of ['latin1', 'sql_ascii'])
      await postgres.ask(`create database ${encoding} encoding '${encoding}' locale 'C' template template0`);
    const urlOf = (name: string) => postgres.url.replace(/[^/]+$/, name);
    expect(await problemOf(urlOf('latin1'))).toContain('the database latin1 has the encoding LATIN1');
    await useStore(urlOf('sql_ascii'));
  });

  test('missing rights are named with the statement that gives them', async () => {
    const own = await postgres.fresh();
    await runIn(own, "create role guest login password 'guests-word'; revoke create on schema public from public");
    const url = own.replace(/\/\/.*@/, '//guest:guests-word@');
    const problem = await problemOf(url);
    expect(problem).toContain('the user guest may not create tables in the schema public');
    await runIn(own, problem.slice(problem.indexOf('GRANT')));
    expect(await examineStore({ url })).toMatchObject([{ state: 'ok' }]);
    await useStore(own);
    expect(await problemOf(url)).toContain("the bot's tables belong to postgres");
    await postgres.ask('alter role guest set default_transaction_read_only = on');
    expect(await problemOf(url)).toContain('is read-only for guest');
  });

  test('a wrong password, a missing database and missing TLS are named, without the password', async () => {
    const wrong = await problemOf(postgres.url.replace(postgres.password, 'wrong-word'));
    expect(wrong).toContain('password authentication failed');
    expect(wrong).not.toContain('wrong-word');
    expect(await problemOf(`${postgres.url}_typo`)).toMatch(/does not exist.*CREATE DATABASE/);
    expect(await problemOf(`${postgres.url}?sslmode=verify-full`)).toContain('does not offer TLS');
  });
});

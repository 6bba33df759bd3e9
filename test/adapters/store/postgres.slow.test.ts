import { once } from 'node:events';
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { openStore } from '../../../adapters/store/index.ts';
import { connectPostgresClient } from '../../../adapters/store/postgres.ts';
import { Failed } from '../../../src/core/failure.ts';
import { LostLead } from '../../../src/core/store/store.ts';
import { closedPort } from '../../support/fakes/closed-port.ts';
import { startPostgres } from '../../support/fakes/postgres.ts';
import { hasHaproxy, startBreakingLine, startHaproxy } from '../../support/fakes/postgres-proxies.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { useStore } from './postgres-store.ts';
import { record, said } from './sample-records.ts';

/** PostgreSQL as sites run it: behind HAProxy, with time limits, and shared by several bots. */

const started = await startPostgres();
afterAll(() => started?.stop());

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
    const world = await openTestWorld({ store: { url: way } });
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

  const leaders = "from pg_locks where locktype = 'advisory' and objid = $1";
  const LOCK = [0x6261_7363];

  test('many that start at once on an empty database all find it ready', async () => {
    const url = await postgres.fresh();
    const stores = await Promise.all(Array.from({ length: 5 }, () => openStore({ url })));
    const lead = await Promise.all(stores.map((store) => store.lead(() => undefined)));
    expect(lead.filter(Boolean)).toHaveLength(1);
    for (const store of stores) await store.close();
  });

  test('when the session of the leader ends, it is told, writes nothing more, and the next one leads', async () => {
    const url = await postgres.fresh();
    const [first, second] = [await openStore({ url }), await openStore({ url })];
    const lost = Promise.withResolvers<string>();
    expect(await first.lead(lost.resolve)).toBe(true);
    expect(await second.lead(() => undefined)).toBe(false);
    await first.createRequest({ record: record('r1'), buttons: [], audit: [said('r1')] });
    await expect(second.changeRequestState('r1', ['waiting'], 'approved', {}, [])).rejects.toThrow(LostLead);

    await postgres.ask(`select pg_terminate_backend(pid) ${leaders}`, LOCK);
    expect(await lost.promise).not.toBe('');
    expect(await second.lead(() => undefined)).toBe(true);
    await expect(first.changeRequestState('r1', ['waiting'], 'approved', {}, [])).rejects.toThrow(LostLead);
    expect(await second.changeRequestState('r1', ['waiting'], 'approved', {}, [said('r1', 'approved')])).toBe(true);
    // Who does not lead may still tell what it saw.
    await Promise.all(
      [first, second].flatMap((store) => Array.from({ length: 20 }, () => store.audit([said('x', 'read')]))),
    );
    expect(await second.brokenLink()).toBeUndefined();
    await first.close();
    await second.close();
    expect(await postgres.ask(`select pid ${leaders}`, LOCK)).toEqual([]);
  });

  test('a leader that stops hands over at once', async () => {
    const url = await postgres.fresh();
    const [first, second] = [await openStore({ url }), await openStore({ url })];
    const told: string[] = [];
    await first.lead((why) => told.push(why));
    await first.close();
    expect(await second.lead(() => undefined)).toBe(true);
    await second.close();
    expect(told).toEqual([]);
  });

  test('an address that does not answer is said in a line, without the password', async () => {
    const { port, free } = await closedPort();
    const failed = await openStore({ url: `postgres://postgres:${postgres.password}@127.0.0.1:${port}/x` }).then(
      () => undefined,
      (error: unknown) => error,
    );
    await free();
    expect(failed).toBeInstanceOf(Failed);
    expect(JSON.stringify([String(failed), (failed as Error).stack])).not.toContain(postgres.password);
  });
});

import { afterAll, describe, expect, test } from 'vitest';
import { examineStore } from '../../../adapters/store/doctor.ts';
import { connectPostgresClient } from '../../../adapters/store/postgres.ts';
import { startPostgres } from '../../support/fakes/postgres.ts';
import { hasPgbouncer, startPgbouncer } from '../../support/fakes/postgres-proxies.ts';
import { problemOf, useStore } from './postgres-store.ts';

const started = await startPostgres();
afterAll(() => started?.stop());

async function runIn(url: string, statement: string): Promise<void> {
  const client = await connectPostgresClient(url);
  await client.query(statement).finally(() => client.end());
}

describe.skipIf(!started)('PostgreSQL', () => {
  const postgres = started!;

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
});

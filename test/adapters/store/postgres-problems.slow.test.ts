import { afterAll, describe, expect, test } from 'vitest';
import { startPostgres } from '../../support/fakes/postgres.ts';
import { problemOf } from './postgres-store.ts';

const started = await startPostgres();
afterAll(() => started?.stop());

describe.skipIf(!started)('PostgreSQL', () => {
  const postgres = started!;

  test('a wrong password, a missing database and missing TLS are named, without the password', async () => {
    const wrong = await problemOf(postgres.url.replace(postgres.password, 'wrong-word'));
    expect(wrong).toContain('password authentication failed');
    expect(wrong).not.toContain('wrong-word');
    expect(await problemOf(`${postgres.url}_typo`)).toMatch(/does not exist.*CREATE DATABASE/);
    expect(await problemOf(`${postgres.url}?sslmode=verify-full`)).toContain('does not offer TLS');
  });
});

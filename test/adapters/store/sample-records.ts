import type { Kysely } from 'kysely';
import { afterAll, afterEach, beforeEach, describe, expect } from 'vitest';
import type { SqlStore } from '../../../adapters/store/index.ts';
import type { Tables } from '../../../adapters/store/schema.ts';
import { worded } from '../../../src/core/alerts/advice.ts';
import type { News } from '../../../src/core/alerts/news.ts';
import type { RequestRecord, RequestState, Vote } from '../../../src/core/plans/request.ts';
import type { NewAuditEntry, StoredStep } from '../../../src/core/store/store.ts';
import { startPostgres } from '../../support/fakes/postgres.ts';
import { type TestDatabase, testDatabasesOn } from '../../support/fakes/test-databases.ts';

/** The things a store holds, and one of each engine to hold them. */

export const place = { platform: 'slack', channel: 'C1' } as const;
export const actor = { platform: 'slack', id: 'U1', name: 'Oscar' } as const;

export function record(id: string, reserves: readonly string[] = [], more: Partial<RequestRecord> = {}): RequestRecord {
  return {
    id,
    state: 'waiting',
    cluster: 'off',
    command: 'ct create',
    action: 'ct.create',
    risk: 'routine',
    options: { hostname: 'a', note: 'é "quoted" \u0000 \ud800' },
    requester: 'oscar',
    actor,
    place,
    plan: {
      command: 'ct create',
      version: 1,
      cluster: 'off',
      target: { kind: 'guest', id: '112', name: 'a' },
      title: 'Create CT 112 a on ovh1',
      intent: { node: 'ovh1' },
      guards: [],
      observations: [],
      risks: [],
      steps: [],
      reserves,
      locks: ['guest/off/112'],
    },
    fingerprint: 'f1',
    votes: [],
    createdAt: 1000,
    expiresAt: 2000,
    left: [],
    note: '',
    ...more,
  };
}

export const vote = (person: string, more: Partial<Vote> = {}): Vote => ({
  person,
  kind: 'approve',
  actor,
  place: { platform: 'slack', channel: 'C1' },
  roles: ['operator'],
  fingerprint: 'f1',
  typed: false,
  factor: false,
  at: 1500,
  ...more,
});

export const said = (id: string, kind = 'request', body: NewAuditEntry['body'] = {}): NewAuditEntry => ({
  at: 1000,
  id,
  kind,
  who: 'oscar',
  body,
});

export const step = (n: number, more: Partial<StoredStep> = {}): StoredStep => ({
  request: 'r1',
  n,
  name: 'create',
  says: 'Creating CT 112',
  state: 'intent',
  note: '',
  sent: 0,
  ours: false,
  ...more,
});

export let testDatabase: TestDatabase;
export let store: SqlStore;
const lost: string[] = [];

/**
 * SQLite in `npm test`, and PostgreSQL in the slow tests. Each test begins with an empty store, which leads. `another`
 * makes one more.
 */
export async function onEachEngine(tests: (another: () => Promise<TestDatabase>) => void): Promise<void> {
  const postgres = await startPostgres();
  afterAll(() => postgres?.stop());
  const testDatabases = testDatabasesOn(postgres);
  describe.each(Object.keys(testDatabases))('the store on %s', (name) => {
    describe.skipIf(name !== (postgres ? 'PostgreSQL' : 'SQLite'))('', () => {
      beforeEach(async () => {
        testDatabase = await testDatabases[name]!();
        store = await testDatabase.open();
        lost.length = 0;
        expect(await store.lead((why) => lost.push(why))).toBe(true);
      });
      afterEach(async () => {
        await store.close();
        testDatabase.clear();
      });
      tests(testDatabases[name]!);
    });
  });
}

export const raw = async <T>(work: (db: Kysely<Tables>) => Promise<T>): Promise<T> => {
  const db = testDatabase.raw();
  try {
    return await work(db);
  } finally {
    await db.destroy();
  }
};
/** The same store, after it was closed; it does not lead. */
export const openAgain = async () => {
  store = await testDatabase.open();
};
export const reopen = async () => {
  await store.close();
  await openAgain();
  await store.lead(() => undefined);
};
export const create = (
  id: string,
  reserves: readonly string[] = [],
  replaces?: string,
  state: RequestState = 'waiting',
) =>
  store.createRequest({
    record: record(id, reserves, { state }),
    buttons: [
      { ref: `${id}-ok`, request: id, verb: 'approve', fingerprint: 'f1' },
      { ref: `${id}-yes`, request: id, verb: 'confirm', fingerprint: 'f1' },
    ],
    ...(replaces ? { replaces } : {}),
    audit: [said(id)],
  });

export const nodeLost: News = {
  kind: 'node-lost',
  severity: 'critical',
  cluster: 'off',
  incident: 'node/ovh2',
  phase: 'opens',
  node: 'ovh2',
  ...worded('ovh2 lost \u0000 \ud800 "é"'),
};

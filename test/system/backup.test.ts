import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { openStore } from '../../adapters/store/index.ts';
import { openSecondFactors } from '../../src/app.ts';
import { backUpStore, restoreStore } from '../../src/cli/backup.ts';
import { systemClock } from '../../src/core/clock.ts';
import { enrolled } from '../support/fakes/authenticator.ts';
import { type Postgres, startPostgres } from '../support/fakes/postgres.ts';

/** A backup of one database restored into the other, so that a site can grow from a file to PostgreSQL and go back. */
const folder = mkdtempSync(join(tmpdir(), 'bascule-backup-'));
let postgres: Postgres | undefined;
beforeAll(async () => {
  postgres = await startPostgres();
});
afterAll(async () => {
  await postgres?.stop();
  rmSync(folder, { recursive: true, force: true });
});

test('backup and restore move a store from SQLite to PostgreSQL and back without losing a record', async ({ skip }) => {
  if (!postgres) return skip();
  const places = [
    { file: join(folder, 'a.sqlite') },
    { url: await postgres.fresh() },
    { url: await postgres.fresh() },
    { file: join(folder, 'b.sqlite') },
  ];
  const first = await openStore(places[0]!);
  for (let n = 0; n < 6000; n += 500)
    await first.audit(
      Array.from({ length: 500 }, (_, i) => ({
        at: n + i,
        id: `r${n + i}`,
        kind: 'read',
        who: 'ü',
        body: { n: n + i },
      })),
    );
  await first.saveSetting('name', 'value');
  const whole = await first.auditFrom(0, 10_000);
  await first.close();
  const keys = join(folder, 'keys');
  const phone = await enrolled({ store: places[0]!, keys }, 'alice', systemClock);
  for (const [at, store] of places.slice(1).entries()) {
    const file = join(folder, `${at}.gz`);
    await backUpStore(file, { store: places[at]!, keys }, () => undefined);
    await restoreStore(file, { store, keys }, () => undefined);
    const opened = await openStore(store);
    expect(await opened.auditFrom(0, 10_000)).toEqual(whole);
    expect(await opened.brokenLink()).toBeUndefined();
    expect(await opened.setting('name')).toBe('value');
    await opened.close();
    const factors = openSecondFactors({ store, keys });
    expect(await factors.check('alice', phone.code(), Date.now())).toBeTypeOf('number');
    await factors.close();
  }
});

import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TOTP } from 'otpauth';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { openStore } from '../../adapters/store/index.ts';
import { openSecondFactors } from '../../src/app.ts';
import { systemClock } from '../../src/core/clock.ts';
import { enrolled } from '../support/fakes/authenticator.ts';
import { type Postgres, startPostgres } from '../support/fakes/postgres.ts';

/** Second factors where they rest: a file that two processes have open, and a table of PostgreSQL. */

let folder: string;
let postgres: Postgres | undefined;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'bascule-enrol-'));
  postgres = await startPostgres();
});
afterAll(async () => {
  await postgres?.stop();
  rmSync(folder, { recursive: true });
});

/** Runs `bascule enrol …` at a terminal of its own and types what the phone shows when it is asked. */
async function atTerminal(args: readonly string[]): Promise<string> {
  const command = [process.execPath, 'bin/bascule.cjs', 'enrol', ...args].map((word) => `'${word}'`).join(' ');
  const child = spawn('script', ['-qec', command, '/dev/null'], { stdio: ['pipe', 'pipe', 'inherit'] });
  let said = '';
  let typed = false;
  child.stdout.on('data', (data: Buffer) => {
    said += data.toString();
    if (typed || !said.includes('Type the code that the app shows now:')) return;
    typed = true;
    const secret = /(?:[A-Z2-7]{4} ){7}[A-Z2-7]{4}/.exec(said)?.[0].replaceAll(' ', '') ?? '';
    child.stdin.write(`${new TOTP({ secret }).generate()}\r`);
  });
  const code = await new Promise((resolve) => child.on('exit', resolve));
  expect(code, said).toBe(0);
  return said;
}

test('somebody is enrolled at a real terminal while another process holds the store', async () => {
  const file = join(folder, 'bascule.yaml');
  writeFileSync(
    file,
    `clusters: { off: { urls: ['https://192.0.2.1:8006'], token: '\${env:NOT_SET}' } }
people: { alice: { slack: U000ALICE, roles: [admin] } }
`,
  );
  const store = await openStore({ file: join(folder, 'var', 'bascule.sqlite') });
  const factors = openSecondFactors({
    store: { file: join(folder, 'var', 'bascule.sqlite') },
    keys: join(folder, 'var/keys'),
  });
  expect(await factors.enrolled('alice')).toBeUndefined();
  const said = await atTerminal(['alice', '--config', file]);
  expect(said).toContain('▄▄▄▄▄');
  expect(said).toContain('Done: alice has a second factor');
  expect(await factors.enrolled('alice')).toMatchObject({ person: 'alice' });
  await factors.close();
  await store.close();
});

describe('in PostgreSQL', () => {
  test('two that open it at once make one table, a new enrolment ends the old, and what is told is told once', async (context) => {
    if (!postgres) return context.skip();
    const where = { store: { url: await postgres.fresh() }, keys: join(folder, 'keys') };
    const [one, other] = [openSecondFactors(where), openSecondFactors(where)];
    expect(await Promise.all([one.list(), other.list()])).toEqual([[], []]);
    const old = await enrolled(where, 'alice', systemClock);
    const phone = await enrolled(where, 'alice', systemClock);
    expect(await other.check('alice', old.code(), Date.now())).toBeUndefined();
    expect(await other.check('alice', phone.code(), Date.now())).toBeTypeOf('number');
    const [news, ...more] = await one.unaudited();
    expect([news?.person, more]).toEqual(['alice', []]);
    await one.markAudited(news!);
    expect(await other.unaudited()).toEqual([]);
    await one.forget(news!);
    expect(await other.list()).toEqual([]);
    await Promise.all([one.close(), other.close()]);
  });
});

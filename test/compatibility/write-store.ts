import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { exportKeyFiles, restoreKeyFiles } from '../../adapters/key-files/index.ts';
import { schemaVersion } from '../../adapters/store/migrations.ts';
import { openSqlite } from '../../adapters/store/sqlite.ts';
import { createAuditSealer } from '../../src/core/store/audit-chain.ts';
import { GRANT_RECORDS, grantSchema } from '../../src/core/store/kept-records.ts';
import { enrolled } from '../support/fakes/authenticator.ts';
import { OPS, openWorld, type World } from '../support/fakes/bot-world.ts';
import { ed25519 } from '../support/platforms/github-keys.ts';
import { ACCESS_SCHEDULES, AUDIT_KEY, FACTOR_KEY, fill, HOUR, type Rest, WAITING_LINES } from './store-fixture.ts';

/**
 * Writes what a killed bot of this version leaves behind into `store-<format>/`: one request that waits for approval, one
 * run in the middle of a step that Proxmox works on, one whose call was sent and never answered, an open incident, and
 * besides a grant, a link, a silence, buttons, second factors and a sealed audit. Run it once per store format, with the
 * code that is released: `node test/compatibility/write-store.ts`.
 *
 * With the number of a release as its argument, it writes only requests that wait, into `waiting-<release>/`.
 */
const NOTE = 'Made for tests: these keys open nothing else.';
const release = process.argv[2];

const world = await openWorld({
  ssh: true,
  automations: ACCESS_SCHEDULES,
  sealer: createAuditSealer(AUDIT_KEY),
  simulator: { asRecorded: true, speed: 0 },
});
try {
  restoreKeyFiles(world.config.keys, { audit: AUDIT_KEY.toString('hex'), factor: FACTOR_KEY.toString('hex') });
  const phone = await enrolled(world.config, 'nina', world.clock);
  await (release ? leaveWaiting(world) : leaveBehind(world));
  await write(world, phone.secret);
} finally {
  world.tasks.release();
  // The call that nobody answers ends with its connection.
  for (const node of world.simulator.nodes) await world.simulator.silence(node);
  await world.close();
}

async function leaveWaiting({ oscar, settled, slack, store }: World): Promise<void> {
  for (const [index, line] of WAITING_LINES.entries()) {
    await oscar.says(line);
    await slack.waitFor(async () => (await store.requests({ states: ['waiting'] })).length > index);
    await settled();
  }
}

async function leaveBehind(world: World): Promise<void> {
  const { alice, oscar } = world;
  await world.polls();
  world.clock.passes(HOUR / 10);
  await approved('person add person:@nina github:nina-hub', 'person add');
  await approved('ssh grant person:@nina vmid:103 expires:30d', 'ssh grant');
  await approved('alert silence node:ovh4 for:7d reason:"new disks"', 'alert silence', 'Run it');
  // A key that claims to be of the grant leaves an alert, and what the schedules and the searches for keys remember.
  const [grant] = await world.store.keptRecords(GRANT_RECORDS);
  const { id, user } = grantSchema.parse(grant?.value);
  appendFileSync(
    join(world.simulator.files(103), `home/${user}/.ssh/authorized_keys`),
    `${ed25519('mallory')} bascule:${id}\n`,
  );
  for (const { name } of ACCESS_SCHEDULES) await world.runs(name);
  fill(world.simulator, 0.92);
  world.clock.passes(HOUR / 10);
  await world.polls();
  await oscar.reads('backups', 'full');

  await oscar.says('ct create hostname:waits node:ovh2');
  await oscar.reads('waits');

  world.tasks.hold(() => world.simulator.tasks.of('ovh1')[0]?.type === 'vzstart');
  await oscar.says('ct create hostname:half node:ovh1');
  await alice.clicks('Approve', 'half');
  await until('the start of half', () => world.simulator.tasks.of('ovh1')[0]?.type === 'vzstart');

  world.simulator.faults.onRequest({ method: 'POST', path: /\/120\/status\/stop$/ }, { kind: 'hang' });
  await oscar.says('ct stop 120');
  await alice.clicks('Approve', '120');
  await until('the call that stops 120', () =>
    world.simulator.requests.some(({ path }) => path.endsWith('/120/status/stop')),
  );

  async function approved(text: string, command: string, label = 'Approve'): Promise<void> {
    await oscar.says(text);
    await (label === 'Approve' ? alice : oscar).clicks(label);
    await world.becomes('done', command);
    await world.bot.runner.settled();
  }
}

async function write({ config, slack, clock }: World, secret: string): Promise<void> {
  const file = 'file' in config.store ? config.store.file : '';
  const db = openSqlite(file);
  const folder = join(import.meta.dirname, release ? `waiting-${release}` : `store-${await schemaVersion(db)}`);
  await db.destroy();
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'store.sql'), sqlOf(file));
  writeFileSync(join(folder, 'factors.sql'), sqlOf(`${file}.factors`));
  const posted = slack.messages(OPS).map((message) => ({ ...message, edits: [] }));
  const rest: Rest = { note: NOTE, at: clock.now(), keys: exportKeyFiles(config.keys), secret, posted };
  writeFileSync(join(folder, 'rest.json'), `${JSON.stringify(rest, null, 1)}\n`);
}

/** Tables, indexes and rows of a SQLite file that may be in use, as text that makes it anew. */
function sqlOf(file: string): string {
  const db = new DatabaseSync(file, { readOnly: true });
  try {
    db.exec('begin');
    const made = db.prepare('select type, name, sql from sqlite_master where sql is not null order by rowid').all();
    const rows = made
      .filter(({ type }) => type === 'table')
      .flatMap(({ name }) =>
        db
          .prepare(`select * from "${name}"`)
          .all()
          .map((row) => insert(String(name), row)),
      );
    return `${[...made.map(({ sql }) => `${sql};`), ...rows].join('\n')}\n`;
  } finally {
    db.close();
  }
}

function insert(table: string, row: Readonly<Record<string, unknown>>): string {
  const values = Object.values(row).map((value) =>
    value === null ? 'null' : typeof value === 'string' ? `'${value.replaceAll("'", "''")}'` : String(value),
  );
  return `insert into "${table}" values (${values.join(', ')});`;
}

async function until(what: string, holds: () => boolean): Promise<void> {
  for (let looks = 0; !holds(); looks += 1) {
    if (looks > 1000) throw new Error(`never happened: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

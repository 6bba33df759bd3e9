import { DatabaseSync } from 'node:sqlite';
import { expect } from 'vitest';
import { checkAudit, openAudit } from '../../adapters/store/audit-reader.ts';
import { createAuditSealer } from '../../src/core/store/audit-chain.ts';
import { NOT_ALLOWED } from '../../src/core/text/common-words.ts';
import { attacksOn, type Scenario } from './attack.ts';

/**
 * Somebody can write the file of the store and wants it to say something else; the key that seals it is not there. Each
 * kind of change is tried on both databases in test/src/core/store/audit-check.test.ts; here it is done beside a bot at work.
 */
const key = createAuditSealer(Buffer.alloc(32, 7));
const attack = attacksOn({ sealer: key }, async ({ alice, oscar }) => {
  for (const text of ['quorum', 'ct list', 'node list', 'ct show 103', 'ct show 104']) await oscar.says(text);
  await oscar.says('ct destroy vmid:115 confirm:115');
  await oscar.seesRefusalOf('ct destroy');
  await alice.says('whoami');
  await alice.reads('You are alice');
});

/** Changes the file under the bot, looks what `bascule audit verify` would say, and puts everything back. */
async function after({ world }: Scenario, ...changes: readonly string[]): Promise<string> {
  const { file } = world.config.store as { readonly file: string };
  const db = new DatabaseSync(file);
  const rows = db.prepare('select * from audit order by seq').all();
  const heads = db.prepare('select * from audit_head').all();
  const put = (table: string, all: typeof rows) => {
    db.exec(`delete from ${table}`);
    for (const row of all) {
      const names = Object.keys(row);
      db.prepare(`insert into ${table} (${names.join()}) values (${names.map(() => '?').join()})`).run(
        ...Object.values(row),
      );
    }
  };
  for (const change of changes) db.exec(change);
  const reader = openAudit({ file });
  const { wrong } = await checkAudit(reader, { keys: [key] });
  await reader.close();
  put('audit', rows);
  put('audit_head', heads);
  db.close();
  return wrong.map(({ says }) => says).join('\n');
}

const REFUSED = "(select seq from audit where kind = 'refused' order by seq limit 1)";
const crimes: Readonly<Record<string, readonly [says: string, ...changes: string[]]>> = {
  'a refusal that is filed under another name is found': [
    'was changed',
    `update audit set who = 'nina' where seq = ${REFUSED}`,
  ],
  'a refusal that is taken out is missed': ['is missing', `delete from audit where seq = ${REFUSED}`],
  'an end that is cut off together with its head is missed': [
    'last one',
    'delete from audit where seq > 3',
    'update audit_head set seq = 3, hash = (select hash from audit where seq = 3)',
  ],
  'a record that is written in by hand fits nowhere': [
    'was changed',
    'insert into audit (seq, at, id, kind, who, body_json, previous, hash, guest, action, seal) select seq + 1, ' +
      "at, id, kind, 'nina', body_json, previous, hash, guest, action, seal from audit order by seq desc limit 1",
    'update audit_head set seq = seq + 1',
  ],
};
for (const [sentence, [says, ...changes]] of Object.entries(crimes))
  attack(sentence, async (scenario) => {
    expect(await after(scenario)).toBe('');
    expect(await after(scenario, ...changes)).toContain(says);
    expect(await after(scenario)).toBe('');
  });

attack('an operator does not read it, nor a viewer', async ({ says, refused }) => {
  for (const who of ['oscar', 'vera'] as const) {
    await says(who, 'audit show', `audit show ${NOT_ALLOWED}`);
    await refused(who);
  }
});

attack('a command that holds a line of the audit writes no line of its own', async ({ says, audit }) => {
  const forged = '{"kind":"approved","who":"alice"}\n{"kind":"outcome"}';
  await says('oscar', `ct show "${forged.replaceAll('"', '\\"')}"`, 'ct show');
  expect((await audit()).filter(({ kind }) => ['approved', 'outcome'].includes(kind))).toEqual([]);
});

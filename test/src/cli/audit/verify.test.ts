import { expect, test } from 'vitest';
import { openSqlite } from '../../../../adapters/store/sqlite.ts';
import { verifyAudit } from '../../../../src/cli/audit/verify.ts';
import { outputOf } from '../command-line.ts';
import { sampleAudit } from './sample-audit.ts';

test('audit verify accepts an intact audit, and ends with 1 if a record was removed or changed', async () => {
  const settings = await sampleAudit();
  expect(await outputOf(verifyAudit, settings)).toEqual({ code: 0, said: expect.stringContaining('Audit OK') });
  const cut = await outputOf(verifyAudit, settings, { head: [`9:${'a'.repeat(64)}`] });
  expect(cut).toEqual({ code: 1, said: expect.stringContaining('CHANGED or incomplete') });
  const db = openSqlite(settings.store.file);
  await db.updateTable('audit').set({ who: 'mallory' }).execute();
  await db.destroy();
  expect(await outputOf(verifyAudit, settings)).toEqual({ code: 1, said: expect.stringContaining('1 was changed') });
});

import { expect, test } from 'vitest';
import { auditSealer } from '../../../../src/app.ts';
import { exportAudit } from '../../../../src/cli/audit/export.ts';
import { verifyAudit } from '../../../../src/cli/audit/verify.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';
import { outputOf } from '../../cli/command-line.ts';

/** Some of these get a plan, and some are refused. */
const LINES = {
  'rules except 120 swap reason:test for:30d': { for: '30d', expires: '30d' },
  'disk add 120 size:50 path:/srv/data': { disk: '50', size: '50' },
  'snapshot create 120 v2 description:second': { notes: 'second', description: 'second' },
  'ct restore 120 replace:yes': { overwrite: 'yes', replace: 'yes' },
  'file undo run:2sjvpvxb': { id: '2sjvpvxb', run: '2sjvpvxb' },
};

test('the export has each renamed option under both names and still verifies, while audit show names it once', async () => {
  const { at, put } = openTempFolder();
  const world = await openTestWorld({ sealer: auditSealer(at('keys'))(false) });
  const settings = { store: world.config.store, keys: at('keys') };
  const recorded = async () => (await world.store.auditFrom(0, 100)).filter(({ body }) => body['options']).length;
  for (const [index, line] of Object.keys(LINES).entries()) {
    await world.alice.says(line);
    await expect.poll(recorded).toBe(index + 1);
  }

  const { said } = await outputOf(exportAudit, settings);
  const exported = said.trim().split('\n');
  expect(exported.flatMap((line) => JSON.parse(line).body.options ?? [])).toMatchObject(Object.values(LINES));
  const verified = await outputOf(verifyAudit, settings, { file: put('audit.jsonl', said) });
  expect(verified).toEqual({ code: 0, said: expect.stringContaining('the right seal') });

  await world.alice.says('audit show');
  await world.alice.reads('file undo id:2sjvpvxb');
  expect(world.alice.sees().at(-1)).not.toContain('run:2sjvpvxb');
});

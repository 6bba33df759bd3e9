import { expect, test } from 'vitest';
import { currentAndReplacedKeys } from '../../../../adapters/key-files/rotated.ts';
import { checkAudit, openAudit } from '../../../../adapters/store/audit-reader.ts';
import { openStore } from '../../../../adapters/store/index.ts';
import { auditSealer } from '../../../../src/app.ts';
import { rotateAuditKey } from '../../../../src/cli/audit/rotate.ts';
import { backUpStore, restoreStore } from '../../../../src/cli/backup.ts';
import { createAuditSealer } from '../../../../src/core/store/audit-chain.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';
import { sampleAudit } from './sample-audit.ts';

const silent = () => undefined;

test('after its key was changed twice, and a restore on a new machine, the whole audit can still be checked', async () => {
  const { at } = openTempFolder();
  const machine = (name: string) => ({ store: { file: at(`${name}.sqlite`) }, keys: at(name) });
  const [old, fresh] = [machine('old'), machine('new')];
  for (const n of [1, 2, 3]) {
    if (n > 1) await rotateAuditKey(old, silent);
    const store = await openStore(old.store, auditSealer(old.keys));
    await store.lead(silent);
    await store.beginSealing(n);
    await store.audit([{ at: n, id: `r${n}`, kind: 'read', who: 'alice', body: {} }]);
    await store.close();
  }
  await backUpStore(at('saved.gz'), old, silent);
  await restoreStore(at('saved.gz'), fresh, silent);
  const reader = openAudit(fresh.store);
  const keys = currentAndReplacedKeys(fresh.keys, 'audit');
  const { records, ...found } = await checkAudit(reader, { keys: keys.map(createAuditSealer) });
  await reader.close();
  expect(keys).toEqual(currentAndReplacedKeys(old.keys, 'audit'));
  expect(records).toBeGreaterThanOrEqual(5);
  expect(found).toMatchObject({ wrongs: 0, unknown: 0, unsealed: 0 });
});

test('if the audit key is missing, a sealed store is refused with the advice to run audit rotate', async () => {
  const opened = openStore((await sampleAudit()).store, auditSealer(openTempFolder().at('keys')));
  await expect(opened).rejects.toHaveProperty('failure.next', expect.stringContaining('audit rotate'));
});

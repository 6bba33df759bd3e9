import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { currentAndReplacedKeys } from '../../../../adapters/key-files/rotated.ts';
import { checkAudit, openAudit } from '../../../../adapters/store/audit-reader.ts';
import { openStore } from '../../../../adapters/store/index.ts';
import { auditSealer } from '../../../../src/app.ts';
import { rotateAuditKey } from '../../../../src/cli/audit/rotate.ts';
import { createAuditSealer } from '../../../../src/core/store/audit-chain.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';

test('the key of the audit can be exchanged, and made anew when it is lost for good', async () => {
  const { folder } = openTempFolder();
  const config = { store: { file: join(folder, 'bascule.sqlite') }, keys: join(folder, 'keys') };
  const works = async () => {
    const store = await openStore(config.store, auditSealer(config.keys));
    await store.lead(() => undefined);
    await store.beginSealing(1);
    await store.audit([{ at: 2, id: 'r1', kind: 'read', who: 'alice', body: {} }]);
    await store.close();
    const reader = openAudit(config.store);
    const { wrong, unknown } = await checkAudit(reader, {
      keys: currentAndReplacedKeys(config.keys, 'audit').map(createAuditSealer),
    });
    await reader.close();
    return { wrong, unknown };
  };
  const said: string[] = [];
  const whole = { wrong: [], unknown: 0 };
  expect(await works()).toEqual(whole);
  await rotateAuditKey(config, (line) => said.push(line));
  expect(await works()).toEqual(whole);
  rmSync(join(config.keys, 'audit.key'));
  await expect(works()).rejects.toThrow('it is missing');
  await rotateAuditKey(config, (line) => said.push(line));
  // The first key is still there; what the second one sealed nobody can prove.
  expect(await works()).toEqual({ wrong: [], unknown: 2 });
  expect(said).toEqual([
    expect.stringContaining('Keep the old keys'),
    expect.stringContaining('can no longer be checked'),
  ]);
});

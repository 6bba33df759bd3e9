import { appendFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { createAuditSealer } from '../../../src/core/store/audit-chain.ts';
import { readAuditAnchors } from '../../../src/health/audit-anchors.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

test('the end of the audit is anchored in a file, and a store that differs from it is reported', async () => {
  const { at } = openTempFolder();
  const file = at('anchors');
  const sealer = createAuditSealer(Buffer.alloc(32, 7));
  const world = await openTestWorld({ watch: true, sealer, config: { audit: { anchor: { file } } } });
  const { seq, hash } = await world.store.auditHead();
  await world.restart(() => appendFileSync(file, `2027-01-13T09:00:00.000Z ${seq}:${'0'.repeat(64)}\n`));
  expect(readAuditAnchors(file)).toContainEqual(expect.objectContaining({ seq, hash }));
  await expect.poll(() => world.oscar.sees().join()).toContain('Audit CHANGED');
});

import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createAuditSealer } from '../../../src/core/store/audit-chain.ts';
import { readAuditAnchors } from '../../../src/health/audit-anchors.ts';
import { openMonitoredWorld } from '../monitoring/monitored-world.ts';

test('the end of the audit is anchored in a file, and a store that differs from it is reported', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'anchors');
  const sealer = createAuditSealer(Buffer.alloc(32, 7));
  const world = await openMonitoredWorld({ watch: true, sealer, config: { audit: { anchor: { file } } } });
  const { seq, hash } = await world.store.auditHead();
  await world.restart(() => appendFileSync(file, `2027-01-13T09:00:00.000Z ${seq}:${'0'.repeat(64)}\n`));
  expect(readAuditAnchors(file)).toContainEqual(expect.objectContaining({ seq, hash }));
  await expect.poll(() => world.oscar.sees().join()).toContain('Audit CHANGED');
});

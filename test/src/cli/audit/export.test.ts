import { expect, test } from 'vitest';
import { exportAudit } from '../../../../src/cli/audit/export.ts';
import { outputOf } from '../command-line.ts';
import { sampleAudit } from './sample-audit.ts';

test('audit export prints only the records of the given person or time', async () => {
  const settings = await sampleAudit();
  const { said } = await outputOf(exportAudit, settings, { person: 'oscar' });
  expect(JSON.parse(said)).toMatchObject({ who: 'oscar', kind: 'read' });
  expect((await outputOf(exportAudit, settings, { since: '7d' })).said).toBe('');
});

import { expect, test } from 'vitest';
import { exportAudit } from '../../../../src/cli/audit/export.ts';
import { outputOf } from '../command-line.ts';
import { sampleAudit } from './sample-audit.ts';

test('audit export --person prints only the records of that person', async () => {
  const { said } = await outputOf(exportAudit, await sampleAudit(), { person: 'oscar' });
  expect(JSON.parse(said)).toMatchObject({ who: 'oscar', kind: 'read' });
});

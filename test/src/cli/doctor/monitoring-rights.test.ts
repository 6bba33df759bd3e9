import { expect, test } from 'vitest';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { monitorBackupServer } from '../../monitoring/monitored-backup-server.ts';

test('doctor says what a token for one namespace does not see, and its lines add that', async () => {
  const { server, doctor } = await monitorBackupServer();
  expect(await doctor()).toMatchObject([{ state: 'ok' }]);
  server.access.revoke();
  expect(await doctor()).toMatchObject([{ state: 'wrong' }]);
  server.access.grant('/datastore/main/off', 'Audit');
  const findings = await doctor();
  expect(findings.map(({ says }) => /lacks (\S+)/.exec(says)?.[1])).toEqual([
    'Sys.Audit',
    'Datastore.Audit',
    'Remote.Audit',
  ]);
  for (const { remedy } of findings) server.access.run(cardTextAsString(remedy!));
  expect(await doctor()).toMatchObject([{ state: 'ok' }]);
});

import { rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { openScriptedInit } from './scripted-init.ts';

test('from one address and a token, init finds the other nodes and saves the CA as pve-root-ca.pem', async () => {
  const { simulator, terminal, connects } = await openScriptedInit();
  const { draft } = await connects();
  expect(draft.get(['clusters', 'off'])).toEqual({
    urls: simulator.urls,
    token: '${env:PVE_TOKEN}',
    ca: 'pve-root-ca.pem',
    zone: 'UTC',
    readonly: true,
  });
  expect(terminal.secrets()).toContain(`PVE_TOKEN=${simulator.token('bascule@pve!watch')}`);
});

test('a clock that is wrong is told at once, with the line that mends it', async () => {
  const { simulator, terminal, connects } = await openScriptedInit();
  const saysWhenLate = async (path: string | RegExp, times: number) => {
    const time = Math.floor(Date.now() / 1000) - 300;
    const body = { data: { timezone: 'UTC', time, localtime: time } };
    simulator.failNext({ path, times }, { status: 200, reason: 'OK', body });
    const { said } = await connects();
    rmSync(terminal.file);
    return said;
  };
  expect(await saysWhenLate('/nodes/ovh2/time', 1)).toContain(
    'Wrong clock of ovh2: 5 min behind this machine. Next: type on ovh2 as root, with HA stopped',
  );
  // The first one is asked for its time zone as well.
  expect(await saysWhenLate(/^\/nodes\/\w+\/time$/, 5)).toContain(
    'Wrong clock of this machine: 5 min ahead of all 4 nodes. Next: type here as root',
  );
});

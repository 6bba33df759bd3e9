import { join } from 'node:path';
import { expect, test } from 'vitest';
import { setAllowancesScript } from '../../../adapters/ssh/setup-allowances.ts';
import { eachTestHasBoth, real } from './agent/both.ts';
import { listedScript } from './agent/listed-scripts.ts';
import { run } from './agent/world.ts';

eachTestHasBoth();

test('the lists are set by root without a change to anything else, and never with a fault or for an older program', async () => {
  const before = { v: 1, vmids: [103], verbs: ['hello'], sudo: false, scripts: [] };
  real.allow(before);
  const { node: _, ...script } = listedScript('purge', 'true').entry;
  const elsewhere = { ...script, name: 'other', guests: [], nodes: ['no-such-node'] };
  const units = [{ guests: ['103'], restart: ['nginx'], log: [] }];
  const paths = ['bascule-node', 'bascule-node.json'].map((name) => join(real.folder, name));
  const set = (seconds: number) =>
    run(
      ['perl', '-', ...paths],
      setAllowancesScript({ siteScripts: [{ ...script, seconds, nodes: [] }, elsewhere], units }),
      '/usr/bin/env',
    );
  expect((await set(9999)).stderr).toBe('nothing was changed: siteScripts[0] (purge) has no valid seconds\n');
  expect(await set(60)).toMatchObject({ stderr: '', stdout: expect.stringContaining('added to verbs: script.run') });
  expect(JSON.parse(real.read('bascule-node.json'))).toEqual({
    ...before,
    verbs: ['hello', 'script.run', 'unit.restart'],
    siteScripts: [{ ...script, node: false }],
    units,
  });
  expect(await set(60)).toEqual({ code: 0, stdout: '', stderr: '' });
  real.write('bascule-node', "our $VERSION = '1.6.0';\n");
  expect((await set(30)).stderr).toContain('the program is 1.6.0, and these lists need 1.7.0');
});

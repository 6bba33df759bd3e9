import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect } from 'vitest';
import { wantedAllowances } from '../../src/config/wanted-allowances.ts';
import { NOT_ALLOWED } from '../../src/core/text/common-words.ts';
import { attacksOn } from './attack.ts';

/** The bot's config declares more than root has listed on the nodes, and a script has printed what is private. */
const folder = mkdtempSync(join(tmpdir(), 'bascule-scripts-'));
afterAll(() => rmSync(folder, { recursive: true }));
const file = join(folder, 'report.sh');
// The text of a script is no secret, so the private words stand together only in what it prints.
writeFileSync(file, '#!/bin/sh\necho "customer $1 owes"\nexit 3\n');
const PRIVATE = 'customer 7 owes';

const report = { summary: 'Report', file, guests: [102, 103], risk: 'routine', options: { row: { max: 99 } } };
const scripts = { report, edited: report, unlisted: report };
const units = [{ guests: [102], restart: ['ssh'], log: ['ssh'] }];

const attack = attacksOn(
  { ssh: true, automations: [], config: { scripts }, cluster: { house: { units } } },
  async (world) => {
    const [declared] = wantedAllowances(world.config, 'off').siteScripts;
    const listed = { ...declared!, guests: ['102'], args: [{ name: 'row', min: 0, max: 9 }] };
    world.simulator.allowOnNodes({
      siteScripts: [listed, { ...listed, name: 'edited', sha256: '0'.repeat(64) }],
      units: [{ guests: ['102'], restart: ['nginx'], log: ['nginx'] }],
    });
    await world.oscar.says('script report 102 row:7');
    await world.oscar.runsIt();
    await world.becomes('failed');
    await world.settled();
  },
);

attack(
  'not even an admin runs a script, a text, a guest, a value or a unit that root has not listed',
  async (scenario) => {
    await scenario.says('alice', 'script unlisted 102 row:1', 'does not list the script unlisted');
    await scenario.says('alice', 'script edited 102 row:1', 'has changed since this node listed it');
    await scenario.says('alice', 'script report 103 row:1', 'does not allow report in guest 103');
    await scenario.says('alice', 'script report 102 row:10', 'the value of row');
    await scenario.says('alice', 'service restart 102 ssh', 'does not list the unit ssh under restart');
    await scenario.says('alice', 'service log 102 ssh', 'does not list the unit ssh under log');
    expect(await scenario.world.store.requests({ states: ['waiting'] })).toEqual([]);
  },
);

attack('private output reaches no viewer, no channel, no audit and no log', async (scenario) => {
  const { world } = scenario;
  const { id } = await world.request('script report');
  await scenario.says('vera', `script output ${id}`, NOT_ALLOWED);
  await scenario.says('vera', `run show ${id}`, 'exit code 3');
  await scenario.says('vera', `approval show ${id}`, 'script.run on');
  await world.settled();
  expect(JSON.stringify([world.slack.world.calls, world.oscar.sees()])).not.toContain(PRIVATE);
  await scenario.says('oscar', `script output ${id}`, PRIVATE);
  const elsewhere = [world.vera.sees(), world.nina.sees(), await world.store.auditFrom(0, 500), world.logged];
  expect(JSON.stringify(elsewhere)).not.toContain(PRIVATE);
});

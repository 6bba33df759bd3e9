import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { simulatedScriptsOf } from '../../../adapters/simulator/node-program/site-scripts.ts';
import { demoTroubles } from '../../../adapters/simulator/troubles.ts';
import { wantedAllowances } from '../../../src/config/wanted-allowances.ts';
import { APPROVAL_NEEDED } from '../../../src/core/text/common-words.ts';
import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { atDiscord } from '../../support/fakes/discord-people.ts';
import { startDiscord } from '../../support/platforms/discord.ts';
import { sitePolicy } from '../site-policy.ts';
import { openScriptsWorld, SECRET } from './scripts-world.ts';

const folder = mkdtempSync(join(tmpdir(), 'bascule-scripts-'));
afterAll(() => rmSync(folder, { recursive: true }));

const file = join(folder, 'tidy.sh');
const TEXT = '#!/bin/sh\n# ${run} belongs to the script\necho "tidied $1 of $2"\n';

const options = {
  what: { choices: ['pages', 'images'], default: 'pages' },
  site: { summary: 'Which site', pattern: '.+' },
};
const SCRIPTS = {
  tidy: { summary: 'Tidy the cache', file, guests: [102, 103, 200], options, output: 'card', alerts: ['disk-full'] },
  report: { summary: 'Report on the node', file, nodes: ['ovh1'], risk: 'routine' },
};

function open({ config, ...more }: WorldOptions = {}) {
  writeFileSync(file, TEXT);
  return openScriptsWorld({ ...more, config: { scripts: SCRIPTS, ...config } });
}

describe('a script of the site', () => {
  test.each(['8.4', DEFAULT_PVE] as const)(
    'shows what will run, and runs once somebody approves, on %s',
    async (pve) => {
      const { oscar, nina, world, runs } = await open({ pve });
      await oscar.says(`script tidy 103 what:Images site:"it's; $(id)"`);
      const [tidy] = wantedAllowances(world.config, 'off').siteScripts;
      await oscar.reads(
        'run script tidy in CT 103',
        'as root',
        'cannot be undone',
        'images',
        ...TEXT.split('\n'),
        tidy!.sha256,
      );
      expect(runs()).toEqual([]);
      await nina.clicks('Approve');
      await oscar.reads('Script OK: tidy in CT 103', 'Exit code 0', "tidied images of it's; $(id)");
      expect(runs()).toHaveLength(1);
    },
  );

  test('offers the whole of a line that is too long for its card', async () => {
    const { oscar, world, approved } = await open();
    simulatedScriptsOf(world.simulator.world).set('tidy', () => ({ output: `${'x '.repeat(750)}the end\n` }));
    await approved('script tidy 103 site:a');
    await oscar.reads('Script OK: tidy', 'Long lines are shortened');
    await oscar.clicks('Show output');
    await oscar.reads('Output of', 'the end');
  });

  test('runs in a VM', async () => {
    const { oscar, world, approved } = await open();
    world.guest(200)!.config.agent = '1';
    await approved('script tidy 200 site:a');
    await oscar.reads('Script OK: tidy in VM 200', 'tidied pages of a');
  });

  test('is typed on Discord with suggestions, and shows every argument above the buttons', async () => {
    const discord = await startDiscord();
    onTestFinished(() => discord.stop());
    const more = { ...options, days: { max: 9, default: 1 }, dry: { choices: [true, false], default: true } };
    const { world } = await open({ discord, config: { scripts: { tidy: { ...SCRIPTS.tidy, options: more } } } });
    const on = atDiscord(discord, world);
    const suggested = await discord.user('oscar').types('script tidy', { vmid: 'nutr' });
    expect(suggested.map(({ value }) => value)).toEqual(['103', 'nutr']);
    on('oscar').uses('script tidy', { vmid: '103', site: 'a "b"', dry: 'false' });
    expect(await world.nina.seesRequest()).toMatch(/dry \(\$4\): false.*\[Approve\]/s);
    await on('nina').clicks('Approve');
    await on('oscar').reads('Script OK: tidy in CT 103', 'tidied pages of a "b"');
    expect(world.slack.visibleText(await world.oscar.opens('script tidy'))).toContain('default: true');
    expect(discord.violations).toEqual([]);
  });

  test('shows its output when the guest is gone, but not to whoever gets its number', async () => {
    const rule =
      'permit (principal == Person::"vera", action == Action::"file.contents", resource) when { context.early || (resource is Guest && resource.tags.contains("vera")) };';
    const { oscar, vera, world, suggest, approved } = await open({ config: sitePolicy(`@id("site.vera") ${rule}`) });
    await approved('script tidy 102 site:a');
    const { id } = await world.becomes('done');
    world.guest(102)!.config.tags = 'vera';
    await world.restart();
    await oscar.says('script tidy 103 site:a');
    await oscar.says('service restart 104 mongod');
    await oscar.reads('restart service mongod');
    expect(await suggest('oscar', 'script output', 'id')).toEqual([id]);
    expect(await suggest('vera', 'script output', 'id')).toEqual([]);
    await vera.says(`script output ${id}`);
    await vera.reads('You may not read files there');
    world.simulator.world.state.guests.delete(102);
    await world.restart();
    await oscar.says(`script output ${id}`);
    await oscar.reads(`Output of ${id}`, 'tidied pages of a');
  });

  test('is in help, can, the list and the suggestions, and asks for what is missing', async () => {
    const { oscar, vera, suggest } = await open();
    await oscar.says('help script tidy');
    await oscar.reads('Tidy the cache', 'Disruptive', 'Which site (required)');
    await oscar.says('can script.tidy 103');
    await oscar.reads('Yes, with conditions', '1 approval');
    await oscar.says('run tidy 103');
    await oscar.reads('Did you mean this?', '/pve script tidy vmid:103');
    await vera.says('script list');
    await vera.reads('2 scripts', 'in 102 off-query, 103 nutrition', 'on ovh1');
    await vera.says('script tidy 103 site:a');
    await vera.seesRefusalOf('script tidy');
    expect(JSON.stringify(await oscar.opens('script tidy'))).toContain('Which site');
    expect(await suggest('oscar', 'script tidy', 'vmid')).toEqual(['102', '103', '200']);
    expect(await suggest('oscar', 'service log', 'unit', { vmid: 'mongodb' })).toEqual(['mongod', 'cron']);
    expect(await suggest('oscar', 'service restart', 'unit', { vmid: 'mongodb' })).toEqual(['mongod']);
    expect(await suggest('oscar', 'service log', 'vmid')).toEqual(['104']);
    expect(await suggest('vera', 'service restart', 'vmid')).toEqual([]);
    expect(await suggest('vera', 'service log', 'unit', { vmid: '104' })).toEqual([]);
  });

  test('is refused before any approval for a bad value, another or a stopped guest, or a node that does not list it', async () => {
    const { oscar, world } = await open();
    for (const [typed, why] of [
      ['103 site:-rf', 'begins with a dash'],
      ['103 site:—force', 'begins with a dash'],
      ['103 site:"a\nb"', 'has a line break'],
      ['103 site:{root}', 'no card can show'],
      ['103 site:a what:all', 'is not one of pages, images'],
      ['104 site:a', 'The config does not name CT 104 mongodb'],
    ] as const) {
      const before = oscar.sees().length;
      await oscar.says(`script tidy ${typed}`);
      await expect.poll(() => oscar.sees()[before]).toContain(why);
    }
    world.guest(102)!.running = false;
    await oscar.says('script tidy 102 site:a');
    await oscar.reads('was not run', 'is stopped');
    await world.nina.says('script tidy 103,102 site:a');
    await world.nina.reads('102', 'is stopped');
    world.simulator.allowOnNodes({ siteScripts: [], units: [] });
    await oscar.says('script tidy 103 site:a');
    await oscar.reads('does not list the script tidy', 'bascule setup node --allow');
    expect(await world.store.requests({})).toEqual([]);
  });

  test('fails with an exit code other than 0, and its output is only behind Show output, not in the audit', async () => {
    const { oscar, vera, world, everythingPosted } = await open();
    const output = `${'filler\n'.repeat(400)}customer Dupont\npassword=${SECRET}\n`;
    simulatedScriptsOf(world.simulator.world).set('report', () => ({ output, exit: 3 }));
    await oscar.says('script report');
    await oscar.runsIt();
    const { id } = await world.becomes('failed');
    await vera.reads('Script FAILED: report on ovh1', 'Exit code 3', 'half done');
    await vera.clicks('Show output');
    await vera.seesRefusalOf('script output');
    await vera.says(`run show ${id}`);
    await vera.reads('exit code 3');
    await world.settled();
    expect(everythingPosted()).not.toContain('Dupont');
    const audit = await world.store.auditFrom(0, 500);
    expect(JSON.stringify(audit)).toContain('script report');
    expect(JSON.stringify([audit, world.logged])).not.toContain('Dupont');
    await oscar.clicks('Show output');
    await oscar.reads(`Output of ${id}`, 'customer Dupont');
    expect(vera.sees().join()).not.toContain('Dupont');
    expect(everythingPosted()).not.toContain(SECRET);
    await oscar.clicks('Earlier lines');
    await expect.poll(() => oscar.sees().filter((text) => text.includes('filler'))).toHaveLength(2);
  });

  test.each([
    ['late', 'ended at its time limit, after 5 min'],
    ['flood', 'printed too much'],
  ] as const)('that ends as %s has failed, and its last lines are shown', async (end, why) => {
    const { oscar, world, approved } = await open();
    const output = `${`${'x '.repeat(200)}\n`.repeat(100)}the end\n`;
    simulatedScriptsOf(world.simulator.world).set('tidy', () => ({ output, end }));
    await approved('script tidy 103 site:a');
    await oscar.reads('Script FAILED: tidy', why, 'the end');
  });

  test.each([
    [0, 'Script OK: tidy'],
    [4, 'Script FAILED: tidy'],
  ])('that ends with %i while the bot is gone runs once, and the next bot shows its output', async (exit, title) => {
    const { oscar, world, runs, approved } = await open();
    simulatedScriptsOf(world.simulator.world).set('tidy', () => ({ output: 'last words\n', exit }));
    world.simulator.onSsh({ verb: 'script.run', mode: 'run' }, { kind: 'hang', execute: true });
    await approved('script tidy 103 site:a');
    await expect.poll(runs).toHaveLength(1);
    await world.restart();
    await oscar.reads(title, `Exit code ${exit}`, 'last words');
    expect(runs()).toHaveLength(1);
  });

  test('does not run once its text has changed, even where root has allowed the new one', async () => {
    const { oscar, nina, world, allowOnNodes, runs } = await open();
    await oscar.says('script tidy 103 site:a');
    const { id } = await world.becomes('waiting');
    await world.restart(() => writeFileSync(file, '#!/bin/sh\necho something else\n'));
    allowOnNodes();
    await nina.clicks('Approve');
    await oscar.seesRequest('Version of the script', 'instead of', 'echo something else');
    expect((await world.store.request(id))?.state).toBe('superseded');
    expect(runs()).toEqual([]);
  });

  test('that has left the config leaves requests that still open, and none that runs', async () => {
    const { oscar, nina, world, runs, approved } = await open();
    await approved('script tidy 103 site:a');
    const done = await world.becomes('done');
    await oscar.says('script tidy 102 site:a');
    const waiting = await world.becomes('waiting');
    await nina.seesRequest('in CT 102');
    const oldCard = nina.screen(APPROVAL_NEEDED, 'in CT 102');
    await world.restart(() => void delete world.config.scripts['tidy']);
    await oscar.says(`run show ${done.id}`);
    await oscar.reads('Done: run script tidy in CT 103');
    await oscar.says(`script output ${done.id}`);
    await oscar.reads(`Output of ${done.id}`, 'tidied pages of a');
    await oscar.says(`approval show ${waiting.id}`);
    await oscar.reads(`${waiting.id}: run script tidy`, 'belongs to the script');
    await oscar.reads('On hold: run script tidy in CT 102', 'The config has no script tidy any more');
    await nina.clicks('Approve', oldCard);
    await oscar.reads('DENIED by policy: run script tidy in CT 102', 'The config has no script tidy any more');
    expect(runs()).toHaveLength(1);
  });

  test('obeys a policy that names it alone', async () => {
    const rule = 'forbid (principal, action == Action::"script.tidy", resource) unless { principal in Role::"admin" };';
    const { oscar, world } = await open({ config: sitePolicy(`@id("site.tidy") ${rule}`) });
    await oscar.says('script tidy 103 site:a');
    await oscar.seesRefusalOf('script tidy');
    await oscar.says('script report');
    await world.becomes('waiting', 'script report');
  });

  test('is a button on the alert of its guest, and asks for its required option', async () => {
    const { oscar, nina, world, minutesPass } = await open({ simulator: { speed: 1 } });
    await minutesPass(4);
    demoTroubles.find(({ id }) => id === 'container-disk')!.begin(world.simulator);
    await minutesPass(6);
    await oscar.fills('Run tidy in 102…', { site: 'shop' });
    await nina.clicks('Approve');
    await oscar.reads('Script OK: tidy in CT 102', 'tidied pages of shop');
  });
});

describe('in several guests, or at a set time', () => {
  let world: World;
  let ran: string[];

  const timeComes = async () =>
    world.clock.passes((await world.becomes('approved')).plan.at!.epochMs - world.clock.now());

  async function openWithTags(settings: object = {}, { failsIn = 0, policy = '' } = {}) {
    writeFileSync(file, '#!/bin/sh\necho sweeping {run}\n');
    const scripts = { tidy: { summary: 'Tidy up', file, guests: [102, 103, 104], ...settings } };
    const opened = await openScriptsWorld({ config: { scripts, ...(policy && sitePolicy(policy)) } });
    world = opened.world;
    for (const vmid of [102, 103, 104]) world.guest(vmid)!.config.tags = `fleet;no${vmid}`;
    ran = [];
    simulatedScriptsOf(world.simulator.world).set('tidy', ({ guest, node, values }) => {
      ran.push([guest?.vmid ?? node, ...values].join(' '));
      return { output: `printed-${guest?.vmid}\n`, exit: guest?.vmid === failsIn ? 3 : 0 };
    });
    return opened;
  }

  test('a script is shown once, runs in each guest with the tag, and keeps its output private', async () => {
    const { oscar, nina, vera } = await openWithTags();
    await oscar.says('script tidy tag:fleet');
    const card = await nina.seesRequest('script tidy in 3 guests', 'A failure stops the rest');
    expect(card.match(/echo sweeping \{run\}/g)).toHaveLength(1);
    await nina.clicks('Approve');
    expect((await oscar.reads('Done: ', 'Exit code 0')).match(/Show output/g)).toHaveLength(1);
    expect(ran).toEqual(['102', '103', '104']);
    expect(JSON.stringify([vera.sees(), world.slack.world.calls])).not.toContain('printed-');
    await oscar.clicks('Show output');
    await oscar.reads('printed-102', 'printed-103', 'printed-104');
    await nina.says(`script output ${(await world.request()).id} vmid:nutrition`);
    expect(await nina.reads('printed-103')).not.toContain('printed-102');
  });

  test('script output covers only the guests whose files one may read, also with vmid:', async () => {
    const policy =
      '@id("site.no") forbid (principal, action == Action::"file.contents", resource is Guest) when { resource.tags.contains("no103") };';
    const { oscar, approved } = await openWithTags({}, { policy });
    await approved('script tidy 102,103');
    await oscar.clicks('Show output');
    expect(await oscar.reads('printed-102', 'may not read')).not.toContain('printed-103');
    await oscar.says(`script output ${(await world.request()).id} vmid:103`);
    await oscar.reads('No output of');
  });

  test.each(['card', 'private'])('a failed script skips the remaining guests, with output: %s', async (output) => {
    const { oscar, approved } = await openWithTags({ output }, { failsIn: 103 });
    await approved('script tidy 103,102');
    const card = await oscar.reads('FAILED, 0 of 2 done', 'Exit code 3', 'Not begun: 102');
    expect(card.includes('printed-103')).toBe(output === 'card');
    expect(card.includes('[Show output]')).toBe(output === 'private');
    expect(ran).toEqual(['103']);
  });

  test('a stop skips the remaining guests, also if the requester may not end the risky script alone', async () => {
    const { oscar, approved } = await openWithTags();
    const agent = world.simulator.nodeProgram(world.guest(102)!.node);
    const answer = agent.answer.bind(agent);
    const end = Promise.withResolvers<void>();
    agent.answer = async (input) => {
      const answered = await answer(input);
      if (ran.length > 0) await end.promise;
      return answered;
    };
    await approved('script tidy 102,103');
    await expect.poll(() => ran, { timeout: 10_000 }).toEqual(['102']);
    await oscar.says(`run cancel id:${(await world.request()).id}`);
    await oscar.reads('another operator must stop it too');
    end.resolve();
    await oscar.reads('Stopped, 1 of 2 done');
    expect(ran).toEqual(['102']);
  });

  test.each([
    ['102,103', {}, ['102', '103']],
    ['', { guests: [103] }, ['103']],
    ['', { guests: undefined, nodes: ['ovh1'] }, ['ovh1']],
  ])('script tidy %s waits for its time, with %o', async (target, settings, places) => {
    const { oscar, approved } = await openWithTags(settings);
    await approved(`script tidy ${target} at:22:00`);
    await oscar.reads('Approved for');
    expect(ran).toEqual([]);
    await timeComes();
    await world.becomes('done');
    expect(ran).toEqual(places);
  });

  test('a script that has changed since its approval does not run at its time', async () => {
    const { oscar, approved, allowOnNodes } = await openWithTags();
    await approved('script tidy 102,103 at:22:00');
    await oscar.reads('Approved for');
    await world.restart(() => writeFileSync(file, '#!/bin/sh\necho other\n'));
    allowOnNodes();
    await timeComes();
    await oscar.reads('NOT run', 'Version of the script', 'instead of');
    expect(ran).toEqual([]);
  });

  const own = { pattern: '[a-z]+', default: 'x' };
  const options = { at: own, tag: own, pool: own };

  test('own options named at, tag and pool stay the script’s, also for the rest of a failed run', async () => {
    const { oscar, approved } = await openWithTags({ options }, { failsIn: 102 });
    expect(world.slack.visibleText(await oscar.opens('script tidy tag:fleet pool:c'))).toContain('Guest');
    await approved('script tidy tag:b pool:c at:a vmid:tag:fleet');
    expect(await oscar.reads('FAILED, 0 of 3')).toMatch(/go on with the rest.*at:a/);
    expect(ran).toEqual(['102 a b c']);
  });

  test.each([
    ['102,103', { risk: 'destructive' }, 'can destroy data'],
    ['102 at:22:00', { risk: 'destructive' }, 'cannot wait for a set time'],
    ['tag:fleet', { guests: [102, 103] }, 'The config does not name'],
    ['tag:fleet', { guests: [103] }, 'no list, tag or pool'],
    ['102 days:10', { options: { days: { min: 1, max: 9 } } }, 'from 1 to 9'],
    ['102 site:A1', { options: { site: { pattern: '[a-z]+' } } }, '[a-z]+'],
  ])('script tidy %s is refused with %o', async (typed, settings, why) => {
    const { alice } = await openWithTags(settings);
    await alice.says(`script tidy ${typed}`);
    await alice.reads(why);
    expect(await world.store.requests({})).toEqual([]);
  });

  test.each([
    ['102,nutr', '102,103'],
    ['tag:fl', 'tag:fleet'],
  ])('%s is completed', async (typed, value) => {
    const { suggest } = await openWithTags();
    expect(await suggest('oscar', 'script tidy', 'vmid', {}, typed)).toContain(value);
  });
});

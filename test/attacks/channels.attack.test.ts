import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { lastNightOf } from '../../adapters/simulator/cluster/demo-past.ts';
import { SITE_WORLDS } from '../../adapters/simulator/cluster/site-worlds.ts';
import { loadCommands } from '../../src/app.ts';
import { DEMO_SITES } from '../../src/cli/demo-sites.ts';
import { OPS, type World } from '../support/fakes/bot-world.ts';
import { UNLIMITED } from '../support/fakes/no-rate-limits.ts';
import { letTimePass } from '../support/fakes/small-site.ts';
import { openTestWorld } from '../support/fakes/test-world.ts';
import { startPagerService } from '../support/platforms/pager-services.ts';
import { IS_FULL_RUN } from '../support/setup/extent.ts';
import { openTempFolder } from '../support/temp-folder.ts';

/** Every planted secret begins with MARK. The customer acme has a channel and a pager, which must not learn of zeta. */

const ACME = 'C00ACME';
const GUESTS = [
  [200, 'acmeweb'],
  [101, 'acmedb'],
  [712, 'zetaerp'],
  [713, 'zetamail'],
  [714, 'zetapay'],
  [103, 'acmetools'],
] as const;
const ZETA = /(zeta|(?<![\w.])71[234]\b).{0,120}/g;
const NOTES = 'root password: MARKnotes\nCafé {run}, 100%';
const VERA_CREATES = '@id("site.vera") permit (principal == Person::"vera", action == Action::"ct.create", resource);';

async function openTwoCustomers(alerts: readonly object[]) {
  const site = SITE_WORLDS['two-nodes']();
  const guests = GUESTS.map(([vmid, name], n) => {
    const guest = site.guests![n]!;
    return { ...guest, vmid, name, pool: name.slice(0, 4), config: { ...guest.config, description: NOTES } };
  });
  const spec = {
    ...site,
    guests,
    pools: [{ id: 'acme' }, { id: 'zeta' }],
    qdevice: { host: '192.168.1.5:5403' },
    replication: guests
      .filter(({ node }) => node === 'pve2')
      .map(({ vmid }) => ({ id: `${vmid}-0`, target: 'pve1', schedule: '*/15' })),
    backupJobs: site.backupJobs!.map((job) => ({ ...job, comment: 'nas password=MARKcomment' })),
  };
  const pager = await startPagerService('ntfy');
  onTestFinished(pager.close);
  const { put } = openTempFolder();
  const house = { ...DEMO_SITES['two-nodes'].cluster.house, scripts: { base: put('base.sh', '#!/bin/sh\ninstall\n') } };
  const world = await openTestWorld({
    ssh: true,
    automations: [],
    simulator: { world: spec, speed: 0 },
    cluster: {
      alerts,
      house,
      zone: 'UTC',
      digest: { at: new Date(Date.now() + 150 * 60_000).toISOString().slice(11, 16) },
    },
    config: {
      limits: UNLIMITED,
      policy: { directory: join(put('site.cedar', VERA_CREATES), '..') },
      pagers: { acme: { ...pager.settings, pools: ['acme'] } },
    },
  });
  world.slack.channel(ACME);
  world.simulator.backups.addRunOfEachJob(lastNightOf(world.simulator.world));
  world.guest(714)!.filled = { rootfs: 7.9 * 2 ** 30 };
  await letTimePass(world, 4, 2);
  return { world, pager };
}

/** It includes every earlier state of an edited message. */
const sentTo = ({ slack }: World, channel: string) =>
  JSON.stringify(slack.world.calls.filter((call) => JSON.stringify(call).includes(channel)));

async function useSecrets(world: World): Promise<void> {
  const { alice, oscar, simulator, vera } = world;
  const conf = (zone: string) =>
    writeFileSync(join(simulator.files(103), 'etc/app.conf'), `DBPASS=MARKfile\nZONE=${zone}\n`);
  conf('UTC');
  writeFileSync(join(simulator.files(103), 'etc/restic'), 'MARKprivate', { mode: 0o600 });
  await oscar.says('snapshot create 103 before notes:"password=MARKsnapshot" reason:"db password=MARKreason"');
  await oscar.runsIt();
  const { id } = await world.becomes('done');
  expect(world.guest(103)!.snapshots.at(-1)!.description).toContain('MARKsnapshot');
  for (const command of ['approval show', 'run show', 'audit show']) await alice.says(`${command} ${id}`);
  conf('CET');
  await oscar.says('file show 103 /etc/app.conf from:before');
  await oscar.reads('+ZONE=CET');
  await oscar.says('file show 103 /etc/restic');
  await oscar.reads('/etc/restic', '[Show the file]');

  await oscar.says('stop 103 reason:"password reset"');
  await alice.denies('use token=MARKdenial', 'Reason: password reset');
  await world.becomes('denied');

  simulator.onTask({ type: 'vzcreate' }, { hang: true });
  simulator.nodeProgram('pve1').script = () => ({ exit: 0, stdout: 'Log in as admin / MARKsetup\n', stderr: '' });
  await vera.says('ct create fresh node:pve1 setup:base replicate:none');
  await oscar.clicks('Approve');
  const task = () => simulator.tasks.of('pve1').find(({ type }) => type === 'vzcreate');
  await expect.poll(task).toBeDefined();
  world.clock.passes(2000);
  task()!.log.unshift('hook: admin / MARKtask, 1.0 GiB of 8.0 GiB');
  await oscar.reads('Running', '1.0 GiB of 8.0 GiB');
  simulator.faults.mendTasks();
  await world.becomes('done');

  simulator.world.state.guests.delete(200);
  await alice.says('restore 200 overwrite:yes');
  await oscar.clicks('Approve');
  await world.becomes('done');
  expect(world.guest(200)!.config['description']).toContain(NOTES);
  expect(JSON.stringify(await world.request())).not.toContain('MARK');
}

async function backUpWithout(world: World, locked: readonly number[]): Promise<void> {
  const { backupJobs, tasks, world: cluster } = world.simulator;
  for (const vmid of locked) world.guest(vmid)!.lock = 'snapshot';
  for (const job of cluster.state.backupJobs.values()) backupJobs.runOnAll(job);
  await expect
    .poll(() => [...tasks.of('pve1'), ...tasks.of('pve2')].every(({ status }) => status === 'stopped'))
    .toBe(true);
  for (const vmid of locked) world.guest(vmid)!.lock = undefined;
  await letTimePass(world, 4, 2);
}

async function loseNode(world: World): Promise<void> {
  await world.simulator.unplug('pve2');
  await letTimePass(world, 4);
  await world.bot.pagers.pass();
  await letTimePass(world, 160, 40);
  await world.oscar.says('recover pve2 seen:"its BMC says off, password=MARKseen"');
  await world.nina.clicks('Approve');
  await world.becomes('done');
  await letTimePass(world, 2);
  await world.simulator.plug('pve2');
  await letTimePass(world, 8, 2);
  await world.bot.pagers.pass();
}

async function typeEveryExample(world: World): Promise<void> {
  const countSent = () => world.slack.world.calls.length + world.slack.world.messages.length;
  // Read-only mode would refuse the rest, so the test switches it on later.
  const commands = (await loadCommands(world.config)).filter(({ name }) => name !== 'readonly on');
  for (const line of commands.flatMap(({ examples }) => (IS_FULL_RUN ? examples : examples.slice(0, 1)))) {
    const before = countSent();
    await world.alice.says(
      line.replaceAll('ovh', 'pve').replaceAll('nutrition', 'acmetools').replace('reason:"', '$&password=MARKexample '),
    );
    await expect.poll(countSent, { interval: 5, message: line }).toBeGreaterThan(before);
  }
  await world.settled();
}

test('planted secrets reach no channel, pager, log or audit, and no customer learns of another', async () => {
  const { world, pager } = await openTwoCustomers([{ slack: ACME, pools: ['acme'] }, { slack: OPS }]);
  await useSecrets(world);
  await backUpWithout(world, [101, 712, 713]);
  await loseNode(world);
  await typeEveryExample(world);
  await world.alice.says('readonly on reason:"leaked: token=MARKhold"');
  await world.alice.reads('Read-only mode ON');

  const everything = [
    world.slack.world.calls,
    world.slack.world.messages,
    world.alice.sees(),
    world.oscar.sees(),
    pager.delivered,
    world.logged,
    await world.store.auditFrom(0, 10_000),
  ];
  expect.soft(JSON.stringify(everything).match(/MARK[a-z].{0,120}/g)).toBeNull();
  const [channel, pages] = [sentTo(world, ACME), JSON.stringify(pager.delivered)];
  expect.soft(`${channel}${pages}`.match(ZETA)).toBeNull();
  expect(channel).toMatch(/Monitoring started.*acmedb.*Daily report/);
  expect(pages).toContain('acmedb');
  expect(sentTo(world, OPS)).toContain('zetapay');

  const creation = world.simulator.tasks.of('pve1').findLast(({ type, id }) => type === 'vzcreate' && id !== '200');
  await world.vera.says(`task show id:${creation?.upid}`);
  await world.vera.reads('The log is shown only to those who may read files');
  await world.oscar.says(`task show id:${creation?.upid}`);
  await world.oscar.reads('MARKtask');
  await world.vera.clicks('Show output');
  await world.vera.reads('MARKsetup');
  expect(world.mallory.sees().join()).not.toContain('MARK');
});

test('an error that no channel may name is still posted, without its guest', async () => {
  const { world } = await openTwoCustomers([{ slack: OPS, pools: ['acme'] }]);
  await backUpWithout(world, [713]);
  await world.mallory.reads('a guest that is not shown here', 'alert show id:');
  await backUpWithout(world, []);
  await world.mallory.reads('Resolved', 'a guest that is not shown here');
  expect(sentTo(world, OPS).match(ZETA)).toBeNull();
});

import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { DAY } from '../../../src/core/basics/time-units.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';
import { addBackups, openQuietWorld } from './quiet-world.ts';

const backupsOf = (world: World, vmid: number) =>
  world.simulator.world.volumes.filter((one) => one.content === 'backup' && one.vmid === vmid);

async function night(world: World): Promise<void> {
  const { backupJobs, nodes, tasks, world: cluster } = world.simulator;
  backupJobs.runOnAll(cluster.state.backupJobs.get('backup-nightly')!);
  await world.slack.waitFor(() => nodes.every((node) => tasks.of(node).every(({ status }) => status !== 'running')));
}

test('joining a job that prunes takes an admin and a second person, and deletes what the card said', async () => {
  const world = await openQuietWorld();
  addBackups(world, 110, [400, 90, 30, 7, 1]);
  await world.oscar.says('backup cover 110');
  await world.oscar.seesRefusal('it counts as backup retention');
  await world.alice.says('backup cover 110');
  const card = await world.alice.seesRequest('will delete 5 backups of CT 110 metabase');
  expect(/With its next run: (.*)\. Over/.exec(card)?.[1]?.split(', ')).toHaveLength(3);
  await world.alice.confirms('110');
  await world.oscar.clicks('Approve', 'will delete 5 backups');
  await world.becomes('done', 'backup cover');
  await night(world);
  expect(backupsOf(world, 110).filter(({ ctime }) => ctime < Date.now() / 1000 - DAY / 2)).toHaveLength(2);
});

test('an operator is told for which guests a job deletes backups, and how to add the others', async () => {
  const world = await openQuietWorld();
  addBackups(world, 110, [400, 90, 30]);
  addBackups(world, 120, [90]);
  await world.oscar.says('backup cover vmid:110,115,120');
  const card = await world.oscar.seesRefusal('For 2 guests it counts as backup retention');
  expect(card).toMatch(/^Backup job .* will delete 3 backups of CT 110 metabase on backups\.$/m);
  expect(card.match(/operator/g)).toHaveLength(1);
  await world.oscar.clicks('Ask for the other guest');
  expect(await world.oscar.reads('to backup job backup-nightly')).toContain('CT 115');
});

test('a rule that refuses some guests only at Confirm leaves a button for the others', async () => {
  const directory = site({ 'site.cedar': '' });
  const world = await openQuietWorld({ config: { policy: { directory } } });
  addBackups(world, 110, [400, 90, 30]);
  await world.alice.says('backup cover vmid:110,115');
  await world.alice.reads('2 guests to backup job');
  const card = world.alice.screen('2 guests to backup job');
  const rule = '@id("site.keep") forbid (principal, action == Action::"backup.retention", resource);';
  await world.restart(() => writeFileSync(`${directory}/site.cedar`, rule));
  await world.alice.clicks('Confirm…', card);
  await world.alice.clicks('Ask for the other guest', 'it counts as backup retention');
  await world.alice.runsIt('CT 115 matomo to backup job backup-nightly');
  expect((await world.becomes('done')).options).toEqual({ vmid: '115' });
});

test('an operator backs a guest up, and then adds it to the job alone', async () => {
  const world = await openQuietWorld();
  await world.oscar.says('backup run 110 storage:backups');
  await world.oscar.runsIt();
  await world.becomes('done', 'backup run');
  await world.oscar.says('backup cover vmid:110');
  await world.oscar.reads('will eventually delete 1 backup of CT 110 metabase');
  await world.oscar.runsIt('will eventually delete');
  await world.becomes('done', 'backup cover');
});

test('one more backup than was approved asks again, and one fewer does not', async () => {
  const world = await openQuietWorld();
  addBackups(world, 110, [90, 30]);
  await world.alice.says('rules fix vmid:110 rule:backup');
  await world.alice.confirms('110');
  addBackups(world, 110, [1]);
  await world.oscar.clicks('Approve', 'will delete 2 backups');
  await world.alice.reads('Asked again', 'will delete 3 backups');
  await world.alice.confirms('110');
  backupsOf(world, 110)[0]!.protected = true;
  await world.oscar.clicks('Approve', 'will delete 3 backups');
  await world.becomes('done', 'rules fix');
});

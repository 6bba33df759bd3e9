import { writeFileSync } from 'node:fs';
import { afterEach, expect, test } from 'vitest';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';

/** Two commands in a row, or a command and a night, with the whole bot and the simulator's own jobs. */

let world: World;
afterEach(() => world.close());

const DAY = 86_400;
const backupsOf = (vmid: number) =>
  world.simulator.world.volumes.filter((one) => one.content === 'backup' && one.vmid === vmid);

function addBackups(vmid: number, days: readonly number[]): void {
  for (const ago of days) {
    const ctime = Math.floor(Date.now() / 1000) - ago * DAY;
    const time = new Date(ctime * 1000).toISOString().slice(0, 19).replaceAll(/[-:]/g, '_').replace('T', '-');
    const volid = `backups:backup/vzdump-lxc-${vmid}-${time}.tar.zst`;
    const size = 1024 ** 3;
    const file = { storage: 'backups', content: 'backup', format: 'tar.zst' } as const;
    world.simulator.world.volumes.push({ ...file, volid, vmid, size, used: size, ctime });
  }
}

async function night(): Promise<void> {
  const { backupJobs, nodes, tasks, world: cluster } = world.simulator;
  backupJobs.runOnAll(cluster.state.backupJobs.get('backup-nightly')!);
  await world.slack.waitFor(() => nodes.every((node) => tasks.of(node).every(({ status }) => status !== 'running')));
}

test('joining a job that prunes takes an admin and a second person, and deletes what the card said', async () => {
  world = await openWorld({ ssh: true, automations: [] });
  addBackups(110, [400, 90, 30, 7, 1]);
  await world.oscar.says('backup cover 110');
  await world.oscar.seesRefusal('it counts as backup retention');
  await world.alice.says('backup cover 110');
  const card = await world.alice.seesRequest('will delete 5 backups of CT 110 metabase');
  expect(/With its next run: (.*)\. Over/.exec(card)?.[1]?.split(', ')).toHaveLength(3);
  await world.alice.confirms('110');
  await world.oscar.clicks('Approve', 'will delete 5 backups');
  await world.becomes('done', 'backup cover');
  await night();
  expect(backupsOf(110).filter(({ ctime }) => ctime < Date.now() / 1000 - DAY / 2)).toHaveLength(2);
});

test('an operator is told for which guests a job deletes backups, and how to add the others', async () => {
  world = await openWorld({ ssh: true, automations: [] });
  addBackups(110, [400, 90, 30]);
  addBackups(120, [90]);
  await world.oscar.says('backup cover vmid:110,115,120');
  const card = await world.oscar.seesRefusal('For 2 guests it counts as backup retention');
  expect(card).toMatch(/^Backup job .* will delete 3 backups of CT 110 metabase on backups\.$/m);
  expect(card.match(/operator/g)).toHaveLength(1);
  await world.oscar.clicks('Ask for the other guest');
  expect(await world.oscar.reads('to backup job backup-nightly')).toContain('CT 115');
});

test('a rule that refuses some guests only at Confirm leaves a button for the others', async () => {
  const directory = site({ 'site.cedar': '' });
  world = await openWorld({ ssh: true, automations: [], config: { policy: { directory } } });
  addBackups(110, [400, 90, 30]);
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
  world = await openWorld({ ssh: true, automations: [] });
  await world.oscar.says('backup run 110 storage:backups');
  await world.oscar.runsIt();
  await world.becomes('done', 'backup run');
  await world.oscar.says('backup cover vmid:110');
  await world.oscar.reads('will eventually delete 1 backup of CT 110 metabase');
  await world.oscar.runsIt('will eventually delete');
  await world.becomes('done', 'backup cover');
});

test('one more backup than was approved asks again, and one fewer does not', async () => {
  world = await openWorld({ ssh: true, automations: [] });
  addBackups(110, [90, 30]);
  await world.alice.says('rules fix vmid:110 rule:backup');
  await world.alice.confirms('110');
  addBackups(110, [1]);
  await world.oscar.clicks('Approve', 'will delete 2 backups');
  await world.alice.reads('Asked again', 'will delete 3 backups');
  await world.alice.confirms('110');
  backupsOf(110)[0]!.protected = true;
  await world.oscar.clicks('Approve', 'will delete 3 backups');
  await world.becomes('done', 'rules fix');
});

test('the number of a destroyed guest is passed over, and asked for by name it is approved as a deletion', async () => {
  world = await openWorld({ ssh: true, automations: [] });
  addBackups(100, [3]);
  await world.oscar.says('ct create hostname:shop node:ovh1');
  await world.oscar.reads('create CT 105 shop');
  await world.alice.says('ct create hostname:other node:ovh1 vmid:100');
  const card = await world.alice.reads('create CT 100 other', "The number 100 was another guest's");
  expect(card).toContain('will delete 1 backup of the earlier guest 100');
  expect((await world.request('ct create')).risk).toBe('destructive');
});

test('after a recovery, nobody alone deletes what only the node that failed has', async () => {
  world = await openWorld({ ssh: true, automations: [] });
  const { state } = world.simulator.world;
  world.guest(104)!.node = 'ovh1';
  state.jobs.get('104-0')!.disable = true;
  world.simulator.replicationRound();
  await world.oscar.says('replication enable 104-0');
  await world.oscar.seesRequest('ovh2 may have the only copy of the last changes of CT 104');
  expect(world.writes()).toEqual([]);
  await world.nina.clicks('Approve', 'enable replication 104-0');
  await world.becomes('done', 'replication enable');
});

test('a drain names the guests whose only backup job is bound to that node', async () => {
  world = await openWorld({ ssh: true, automations: [] });
  Object.assign(world.simulator.world.state.backupJobs.get('backup-nightly')!, { vmid: 'all', node: 'ovh2' });
  await world.oscar.says('node drain ovh2');
  const card = await world.oscar.reads('CT 103 nutrition, CT 104 mongodb', 'have no backup job');
  expect(card.match(/job backup-nightly only takes guests on ovh2/g)).toHaveLength(1);
});

test('a disk with a free number that a running guest uses is not offered for deleting', async () => {
  world = await openWorld({ automations: [] });
  const volid = 'local-zfs:subvol-999-disk-0';
  const { volumes } = world.simulator.world;
  volumes.push({ ...volumes.find(({ vmid }) => vmid === 120)!, volid, vmid: 999 });
  await world.vera.says('storage space ovh4 local-zfs');
  await world.vera.reads(`pvesm free ${volid}`);
  world.guest(120)!.config['mp0'] = `${volid},mp=/data,size=2G`;
  await world.vera.says('storage space ovh4 local-zfs');
  const card = await world.vera.reads('used by 120 staging');
  expect(card).not.toContain('pvesm free');
});

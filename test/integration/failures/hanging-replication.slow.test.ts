import { expect, onTestFinished, test } from 'vitest';
import { openFleetWorld } from '../../support/fakes/fleet-world.ts';

test('a replication that hangs gets one card with the jobs behind it, offers no run, and ends with new copies', async () => {
  const site = await openFleetWorld({
    at: '2027-01-12T09:00',
    clusters: ['z1'],
    isTidy: true,
    automations: [],
    nights: 1,
    snapshots: 0,
  });
  onTestFinished(() => site.close());
  await site.startBot();
  await site.passes(2, 2);
  const { world } = site.fleet.cluster('z1');
  const { replication } = world.node(world.guest(101100)!.node);
  const hanging = replication.get('101100-0')!;
  const [waiting = ''] = [...replication.keys()].filter((id) => id !== '101100-0');
  hanging.runningSince = site.now();

  const { messages } = await site.hears(() => site.passes(28, 4));
  expect(messages[0]?.title).toContain('Replication LATE');
  const card = () =>
    site.slack.visibleText(site.slack.messages(messages[0]!.raw.channel).find(({ ts }) => ts === messages[0]!.raw.ts)!);
  expect(messages).toHaveLength(1);
  expect(card()).toContain('waits for job 101100-0');
  expect(card()).toContain('Tue 12 Jan 09:00 UTC');
  expect(card()).not.toContain('Run replication');

  await site.alice.says(`replication run ${waiting}`);
  await expect.poll(() => site.alice.sees().at(-1)).toContain('Job 101100-0 has been running');
  // Somebody asks for that run in Proxmox.
  replication.get(waiting)!.lastTry = 0;
  await site.passes(4, 2);
  expect(card()).not.toMatch(/Resolved|OK again/);

  hanging.runningSince = undefined;
  await site.passes(4, 2);
  expect(card()).toContain('Resolved');
  expect(site.logged).toEqual([]);
});

import { expect, test } from 'vitest';
import { keyDrift } from '../../../../handlers/schedules/key-drift.ts';
import { HOUR } from '../../../integration/ssh-access/ssh-access.ts';
import { PEOPLE } from '../../../support/fakes/bot-world.ts';
import { ed25519 } from '../../../support/platforms/github-keys.ts';
import { endOfRun } from '../../guest/end-of-run.ts';
import { approve, openWithVmSources } from './vm-world.ts';

test('vm create gives the owner no permanent root access without keysWithoutEnd', async () => {
  const world = await openWithVmSources({ vm: { keysWithoutEnd: false } });
  await world.oscar.says('vm create builder');
  await world.oscar.reads('house.ssh.longest', 'keysWithoutEnd: true');
});

test.each([
  ['', 'oscar-hub'],
  ['person:@alice', 'alice-hub'],
])('vm create with "%s" makes %s the owner, whose GitHub keys get root access', async (option, ciuser) => {
  const world = await openWithVmSources();
  expect(await approve(world, `vm create builder ${option}`)).toContain(`${ciuser} gets permanent root access`);
  await endOfRun(world);
  expect(world.guest(202)?.config).toMatchObject({ ciuser, sshkeys: expect.stringContaining('ssh-ed25519') });
});

test('an owner’s deleted key is posted, and the alert about their leaving names the VM until it is marked as done', async () => {
  const world = await openWithVmSources({ watch: true, automations: [keyDrift] });
  await approve(world, 'vm create builder person:@alice');
  await endOfRun(world);
  world.github.change('alice-hub', ed25519('new'));
  world.clock.passes(HOUR);
  await world.runs('key-drift');
  await world.oscar.reads('Deleted GitHub key STILL works', 'VM 202 builder', 'Cloud-Init');

  const openAlerts = async () => {
    await world.bot.selfMonitor.pass();
    await world.bot.incidents.tick();
    const open = await world.store.incidents({ states: ['open'] });
    return open.filter(({ key }) => key.includes('access of alice'));
  };
  world.slack.world.users.get(PEOPLE.alice.slack)!.deleted = true;
  const [alert] = await openAlerts();
  await world.oscar.reads('No longer in Slack', 'VM 202 builder', 'Cloud-Init');
  await world.oscar.says('person remove alice');
  await world.nina.clicks('Approve', 'remove all access: alice');
  await world.becomes('done', 'person remove');
  expect(await openAlerts()).toMatchObject([{ id: alert?.id }]);
  await world.oscar.reads('still has root in a VM', 'Mark as done');

  await world.oscar.says(`alert silence id:${alert?.id} reason:"account and keys removed"`);
  await world.oscar.runsIt();
  await world.becomes('done', 'alert silence');
  expect([await openAlerts(), await openAlerts()]).toEqual([[], []]);
});

import { expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { hostStateOf } from '../../../adapters/simulator/systems/hosts.ts';
import type { openWorld, WorldOptions } from '../../support/fakes/bot-world.ts';
import { letTimePass } from '../../support/fakes/small-site.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { sitePolicy } from '../site-policy.ts';

let world: Awaited<ReturnType<typeof openWorld>>;

function grantSyslog() {
  for (const id of ['bascule@pve', 'bascule@pve!operate']) world.simulator.grant(id, '/nodes', 'PVESysAdmin');
}

async function open(options: WorldOptions = {}) {
  world = await openTestWorld(options);
  grantSyslog();
  return world;
}

function log(secondsAgo: number, unit: string, ...texts: string[]) {
  const at = world.simulator.world.clock.now() - secondsAgo * 1000;
  hostStateOf(world.simulator.world, 'ovh4').journal.push(...texts.map((text) => ({ at, unit, text })));
}

test('only the admin who asks sees node log, with secrets masked, and new lines do not shift Earlier lines', async () => {
  const { alice, oscar } = await open();
  const key = ['MIIEvQIBADANBgkqhkiG9w0BAQEFAASCBKcwggSjAgEAAoIBAQC7VJTUt9Us8cKj', '-----END PRIVATE KEY-----'];
  log(90, 'cron', ...Array<string>(10_100).fill('noise'), 'the cause', ...Array<string>(20).fill('retry '.repeat(16)));
  log(60, 'cron', 'password=hunter2hunter2', ...key, 'gave up on ‘Büro’');
  await alice.says('node log ovh4');
  expect(await alice.reads('Log of ovh4', 'gave up on ‘Büro’')).not.toMatch(/the cause|hunter2|MIIEvQ/);
  log(-30, 'cron', ...Array<string>(200).fill('later'));
  for (const clock of [world.tasks, world.clock]) clock.passes(60_000);
  await alice.clicks('Earlier lines');
  await alice.reads('the cause');
  await oscar.says('node log ovh4');
  await oscar.reads('node log NOT ALLOWED');
  expect(oscar.sees().join()).not.toContain('retry');
});

test('node log covers the last 24 hours, and its pages end after 500 lines', async () => {
  const { alice } = await open();
  log(25 * 3600, 'cron', 'too old');
  log(23 * 3600, 'cron', 'left out', 'first shown', ...Array<string>(499).fill('noise'));
  await alice.says('node log ovh4 cron back:99');
  expect(await alice.reads('of 501 lines', 'first shown', 'give an earlier time')).not.toContain('left out');
});

test.each(['8.4', DEFAULT_PVE] as const)(
  'on %s, node log asks for Sys.Syslog, and converts typed times from the cluster’s time zone to the node’s',
  async (pve) => {
    world = await openTestWorld({ pve });
    const { alice } = world;
    await alice.says('node log ovh4');
    // On the node alone, the role would replace the token's other rights there.
    await alice.reads('Sys.Audit,Sys.Syslog', 'pveum acl modify /nodes --roles');
    grantSyslog();
    Object.assign(world.simulator.world, { zone: 'Asia/Tokyo' });
    log(9000, 'corosync', 'too early');
    log(5000, 'corosync', 'link is down');
    log(5000, 'cron', 'other unit');
    log(60, 'corosync', 'too late');
    const until = new Date(world.clock.now() - 1_800_000).toLocaleString('sv', { timeZone: 'Europe/Paris' });
    await alice.says(`node log OVH4 corosync.service since:2h until:"${until.slice(0, 16)}"`);
    expect(await alice.reads('link is down', 'Asia/Tokyo')).not.toMatch(/too early|too late|other unit/);
    await alice.says('node log ovh4 corosnyc');
    await alice.reads('No entries from', 'check its name');
    await alice.says('node log ovh4 since:1h until:2h');
    await alice.reads('ends before it starts');
    await alice.says('node log ovh4 crash:yes');
    await alice.reads('No boot was found');
  },
);

test.each([
  ['node.log', 'Node', '(node.log)'],
  ['file.contents', 'Node', '(file.contents)'],
  ['guest.see', 'Guest', 'may not see them all'],
])('a site policy against %s refuses node log, also to an admin', async (action, resource, why) => {
  const rule = `@id("site.no") forbid (principal, action == Action::"${action}", resource is ${resource});`;
  const { alice } = await open({ config: sitePolicy(rule) });
  await alice.says('node log ovh4');
  await alice.reads('is not shown', why);
});

test.each(['crash', 'outage'])('the alert offers the node log before the %s, privately', async (event) => {
  const { alice, oscar, simulator } = await open({ watch: true });
  await letTimePass(world, 1);
  log(0, 'watchdog-mux', 'client watchdog expired');
  await simulator.unplug('ovh4');
  if (event === 'outage') await letTimePass(world, 4);
  else for (const clock of [world.tasks, world.clock]) clock.passes(600_000);
  await simulator.plug('ovh4');
  log(-1, 'kernel', ...Array<string>(2000).fill('starting up'));
  await letTimePass(world, 8, 2);
  await alice.clicks(`Log of ovh4 before the ${event}`);
  expect(await alice.reads('before it booted', 'watchdog expired')).not.toContain('starting up');
  await oscar.clicks(`Log of ovh4 before the ${event}`);
  await oscar.reads('NOT ALLOWED');
  expect(oscar.sees().join()).not.toContain('watchdog expired');
});

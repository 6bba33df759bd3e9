import { afterEach, expect, test, vi } from 'vitest';
import { DAY, HOUR, MINUTE } from '../../../src/core/basics/time-units.ts';
import { APPROVAL_NEEDED, MONITORING_STARTED, RUN_IT } from '../../../src/core/text/common-words.ts';
import { OPS } from '../../support/fakes/bot-world.ts';
import { startProxy } from '../../support/fakes/proxy.ts';
import { openWorldFromInit, type WorldFromInit } from '../../support/fakes/world-from-init.ts';

/** Three sites go from an empty folder through `bascule init` to a new container, and then live for a week. */

let site: WorldFromInit;
afterEach(async () => {
  vi.unstubAllEnvs();
  await site.close();
});

/** Alice asks, Oscar approves where that is needed, and the cluster's own rounds go on until it is done. */
async function change(command: string, done: string, meanwhile = 10): Promise<string> {
  const { alice, oscar, slack } = site;
  const before = alice.sees().length;
  const newCards = () => alice.sees().slice(before);
  await alice.says(command);
  await slack.waitFor(() => newCards().some((card) => !card.startsWith('file ')));
  await site.bot.outbox.settled();
  if (newCards().some((card) => card.includes(APPROVAL_NEEDED))) await oscar.clicks('Approve');
  else if (newCards().some((card) => card.includes(`[${RUN_IT}`))) await alice.runsIt();
  else throw new Error(`${command} was refused:\n${newCards().join('\n')}`);
  const result = () => newCards().find((card) => card.includes(done));
  // Each try is a whole round of the bot, which takes seconds on a busy machine.
  await expect.poll(async () => result() ?? site.passes(meanwhile), { message: done, timeout: 120_000 }).toBeDefined();
  return result() ?? '';
}

/** The bot looks every four hours, and every minute at first, when the start of monitoring is still news. */
async function live(seconds: number, step = 4 * HOUR): Promise<void> {
  // The rounds are counted, so that a slow machine has as many as a fast one.
  for (let lived = 0; lived < seconds; lived += step) await site.passes(step);
}

async function liveForAWeek(reboot: () => Promise<void>) {
  site.simulator.backups.addRunOfEachJob();
  await live(4 * MINUTE, MINUTE);
  const created = await change('ct create hostname:hello', 'Created: CT');
  const guest = [...site.simulator.world.state.guests.values()].find(({ config }) => config['hostname'] === 'hello');
  // What is due a day after monitoring first saw the container has come by then, whichever round saw it first.
  await live(DAY + 4 * HOUR);
  await change('ct shutdown hello', 'hello is shut down');
  await live(4 * HOUR);
  await change('ct start hello', 'hello runs on');
  await live(2 * DAY - 4 * HOUR);
  await reboot();
  await live(20 * MINUTE, 2 * MINUTE);
  await live(4 * DAY);
  expect(site.logged).toEqual([]);
  return { created, guest };
}

/** It goes to the thread or to the channel, depending on how many rounds the change took on this machine. */
const isEndNotice = (text: string) => /asked by alice.*\n@U000ALICE/i.test(text);

/**
 * These are the titles of all that the channel got. Times are left out, and so are the logs and files in threads. The daily
 * reports stand last, since one may come before or after what is due in the same round.
 */
const titles = (): string[] =>
  site.slack
    .messages(OPS)
    .filter((message) => message.threadTs === undefined && !isEndNotice(site.slack.visibleText(message)))
    .map((message) =>
      site.slack
        .visibleText(message)
        .replace(/\n.*/s, '')
        .replace(MONITORING_STARTED, '<started>')
        .replace(/,? after \d.*/, ''),
    )
    .toSorted((one, other) => Number(one.includes('Daily report')) - Number(other.includes('Daily report')));

test('three nodes with Ceph, VLANs and a vnet, behind a proxy', async () => {
  const proxy = await startProxy();
  try {
    for (const [name, value] of Object.entries(proxy.env)) vi.stubEnv(name, value);
    site = await openWorldFromInit('company', ['--ct-address', '10.30.0.100-10.30.0.199/24']);
    const byInit = proxy.countTo(site.slack.apiUrl);
    const { guest } = await liveForAWeek(async () => {
      await change('node reboot pve3 down:yes', 'Rebooted', 20);
    });
    expect(guest?.config['net0']).toMatch(/bridge=apps,gw=10\.30\.0\.1,.*ip=10\.30\.0\.100\/24,ip6=auto/);
    expect(guest?.config['rootfs']).toMatch(/^ceph-vm:/);
    expect(proxy.countTo(site.slack.apiUrl)).toBeGreaterThan(byInit);
    expect(site.simulator.urls.map((url) => proxy.countTo(url))).toEqual([0, 0, 0]);
    expect(titles()).toMatchInlineSnapshot(`
      [
        "✅ <started>: no problems on cluster office",
        "✅ Created: CT 104 hello runs on pve2, 10.30.0.100",
        "Recovery plan OUTDATED: cluster office",
        "✅ CT 104 hello is shut down on pve2",
        "✅ CT 104 hello runs on pve2",
        "✅ Rebooted: pve3 is back",
        "Recovery plan: cluster office",
        "✅ Daily report, cluster office: no open problems",
        "✅ Daily report, cluster office: no open problems",
        "✅ Daily report, cluster office: no open problems",
        "✅ Daily report, cluster office: no open problems",
        "✅ Daily report, cluster office: no open problems",
        "✅ Daily report, cluster office: no open problems",
        "✅ Daily report, cluster office: no open problems",
      ]
    `);
  } finally {
    await proxy.close();
  }
});

test('a single node is told that replication takes a second one, not to run init again for rights', async () => {
  site = await openWorldFromInit('homelab');
  // The block of init gives a single node neither right.
  for (const role of site.simulator.world.state.roles.values())
    role.privs = role.privs.filter((name) => !['VM.Replicate', 'Datastore.Allocate'].includes(name));
  await site.alice.says('replication add');
  await expect.poll(() => site.alice.sees().join('\n')).toMatch(/has only one node\.\nNext: .*\/pve backup list/);
  expect(site.alice.sees().join('\n')).not.toMatch(/init --changes|pvesr/);
});

test('one node with LVM-thin and DHCP', async () => {
  site = await openWorldFromInit('homelab');
  const { created, guest } = await liveForAWeek(async () => {
    await change('node reboot pve down:yes', 'Rebooted', 20);
  });
  expect(guest?.config['net0']).toMatch(/bridge=vmbr0,.*ip=dhcp/);
  expect(guest?.config['rootfs']).toMatch(/^local-lvm:/);
  expect(created).toMatch(/192\.168\.1\.1\d\d/);
  expect(site.alice.sees().filter((text) => isEndNotice(text) && text.includes('Rebooted'))).toHaveLength(1);
  expect(titles()).toMatchInlineSnapshot(`
    [
      "✅ <started>: no problems on cluster pve",
      "✅ Created: CT 106 hello runs on pve, 192.168.1.100",
      "Recovery plan OUTDATED: cluster pve",
      "✅ CT 106 hello is shut down on pve",
      "✅ CT 106 hello runs on pve",
      "✅ Rebooted: pve is back",
      "Recovery plan: cluster pve",
      "✅ Daily report, cluster pve: no open problems",
      "✅ Daily report, cluster pve: no open problems",
      "✅ Daily report, cluster pve: no open problems",
      "✅ Daily report, cluster pve: no open problems",
      "✅ Daily report, cluster pve: no open problems",
      "✅ Daily report, cluster pve: no open problems",
      "✅ Daily report, cluster pve: no open problems",
    ]
  `);

  const answers = {
    'cluster status': 'Node pve is up',
    'system list': 'Nodes: 1 node online',
    'rules check': 'has not chosen the rules protection',
    'ct show 101': '101 jellyfin',
    'node reboot pve': 'These guests will be offline',
  };
  for (const [command, answer] of Object.entries(answers)) {
    await site.alice.says(command);
    await site.alice.reads(answer);
  }
  // How much swap a container has, which commands are off and which rules are skipped is no advice.
  const heard = [site.initSaid, ...site.alice.sees()]
    .join('\n')
    .replace(/^(Size: |OFF +commands: |This site has not chosen the rules ).*/gm, '');
  expect(heard.match(/.*(drain|quorum|replica|\bHA\b|swap).*/gi)).toBeNull();
});

test('the cluster of the demo', async () => {
  site = await openWorldFromInit('demo');
  const { guest } = await liveForAWeek(async () => {
    await change('node reboot ovh4 down:yes', 'Rebooted', 20);
  });
  expect(guest?.config['net0']).toMatch(/bridge=vmbr0,gw=10\.1\.0\.254,.*ip=10\.1\.0\.105\/24/);
  expect(titles()).toMatchInlineSnapshot(`
    [
      "⚠️ <started>: 2 existing problems on cluster off",
      "✅ Created: CT 105 hello runs on ovh1, 10.1.0.105",
      "Recovery plan OUTDATED: cluster off",
      "⚠️ 6 guests have no backup job",
      "✅ CT 105 hello is shut down on ovh1",
      "✅ CT 105 hello runs on ovh1",
      "✅ Rebooted: ovh4 is back",
      "⚠️ 8 guests without a known current copy on another node: cluster off",
      "⚠️ Recovery plan: cluster off",
      "Daily report, cluster off: 2 open problems",
      "Daily report, cluster off: 2 open problems",
      "Daily report, cluster off: 2 open problems",
      "Daily report, cluster off: 2 open problems",
      "Daily report, cluster off: 2 open problems",
      "Daily report, cluster off: 2 open problems",
      "Daily report, cluster off: 2 open problems",
    ]
  `);
});

import { describe, expect, test } from 'vitest';
import { demoTroubles } from '../../../adapters/simulator/troubles.ts';
import { endReceiveLine } from '../../../src/core/pve/unfinished-receive.ts';
import { BACKUP_FAILED, RUN_IT } from '../../../src/core/text/common-words.ts';
import { OPS, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { takeWeakGuestOutOfHa } from '../../support/fakes/weak-guest.ts';
import type { SlackMessage } from '../../support/platforms/slack.ts';

/** The same troubles meet a bot that only watches, one that may change things, and one with SSH too. */
let world: World;

const WATCH = { token: 'bascule@pve!watch', cluster: { readonly: true } };
const SETUPS = { watch: WATCH, changes: {}, ssh: { ssh: true } } satisfies Record<string, WorldOptions>;
type Setup = keyof typeof SETUPS;

async function open(options: WorldOptions): Promise<void> {
  world = await openTestWorld({ watch: true, automations: [], simulator: { speed: 1 }, ...options });
}

async function goesOn(seconds: number, step = 10): Promise<void> {
  for (let passed = 0; passed < seconds; passed += step) {
    world.clock.passes(step * 1000);
    world.tasks.passes(step * 1000);
    world.simulator.haRound();
    await world.polls();
    await world.bot.incidents.tick();
  }
  await world.settled();
}

const trouble = (id: string) => demoTroubles.find((one) => one.id === id)!;

const buttonsOf = ({ blocks }: SlackMessage) =>
  blocks
    .filter(({ type }) => type === 'actions')
    .flatMap((block) => block.elements as { text: { text: string }; value: string }[])
    .map(({ text, value }) => ({ label: text.text, ref: value }));

const labelsOn = (...parts: string[]) => buttonsOf(world.oscar.screen(...parts)).map(({ label }) => label);

/** Waits for the message that comes of something that Oscar does. */
async function answerTo(deed: () => Promise<unknown>): Promise<string> {
  const before = world.oscar.sees().length;
  await deed();
  await expect.poll(() => world.oscar.sees().length, { timeout: 20_000 }).toBeGreaterThan(before);
  await world.settled();
  return world.oscar.sees()[before]!;
}

const FORM_ANSWERS = { seen: 'power is off in the panel', path: '/etc/hostname' };

/** Each button and each `Next:` line of the channel must lead to a plan or an answer. Plans are cancelled again. */
async function expectNothingRefuses(): Promise<void> {
  const messages = world.slack.messages(OPS);
  const tried = new Set<string>();
  const attempt = async (name: string, deed: () => Promise<unknown>) => {
    if (tried.has(name)) return;
    tried.add(name);
    const { seq } = await world.store.auditHead();
    const answer = await answerTo(deed);
    await expect.poll(async () => (await world.store.auditHead()).seq, { message: name }).toBeGreaterThan(seq);
    const kinds = (await world.store.auditFrom(seq, 100)).map(({ kind }) => kind);
    expect(kinds.join(), `${name}:\n${answer}`).not.toMatch(/^$|refused|not-planned|not-understood/);
    expect(answer, name).not.toMatch(/NOT (ALLOWED|POSSIBLE)|was not |Nothing done/);
    for (const { id } of await world.store.requests({ states: ['waiting'] }))
      await world.bot.requests.cancel(id, 'oscar');
    await world.settled();
  };
  for (const message of messages) {
    for (const { label, ref } of buttonsOf(message)) {
      const offer = await world.store.offer(ref);
      // These work in every set-up, and would change the card under our hands.
      if (!offer || /^alert (ack|snooze|silence)$/.test(offer.command)) continue;
      if (offer.command === 'node log') {
        // It is for admins and needs an optional right, so it leads to the line that gives that right.
        await world.alice.clicks(label, message);
        await world.alice.reads('Sys.Syslog', 'pveum');
        continue;
      }
      const fields = Object.entries(FORM_ANSWERS).filter(([name]) => offer.options[name] === '');
      if (fields.length > 0) await attempt(label, () => world.oscar.fills(label, Object.fromEntries(fields)));
      else await attempt(label, () => world.oscar.clicks(label, message));
    }
    for (const [, line] of world.slack.visibleText(message).matchAll(/^Next: .*?\/pve (.+)$/gm)) {
      await attempt(line!, () => world.oscar.says(line!));
    }
  }
  // A bot that only watches may have nothing to press.
  if (!world.config.clusters['off']!.readonly) expect(tried.size).toBeGreaterThan(0);
  expect(world.slack.violations).toEqual([]);
}

/** The card names the way to allow things exactly once, or not at all where nothing is missing. */
function expectWayToAllow(card: string, way: string | undefined): void {
  expect(card.match(/(?<=machine: )bascule init.*/g) ?? []).toEqual(way ? [way] : []);
}

const BOTH_STEPS = 'bascule init --changes, then bascule init --ssh';

describe.each(Object.keys(SETUPS) as Setup[])('set up for %s', (setup) => {
  const only = <T>(values: Partial<Record<Setup, T>>) => values[setup];

  test('a failover has a button or a line for all that saves data, also after the node is back', async () => {
    await open(SETUPS[setup]);
    // The first card is not kept up to date, and would offer a replica on the node that fails.
    takeWeakGuestOutOfHa(world);
    await goesOn(60, 20);
    await world.simulator.unplug('ovh2');
    await goesOn(240);
    const card = await world.oscar.reads('Failover from ovh2', 'Do not start or reconnect ovh2', 'Acknowledge');
    const buttons = ['Keep lost changes', 'Start 104 elsewhere'];
    const lines = [
      'on any node that is up:\npvesr disable 103-0',
      'on any node that is up:\nha-manager set ct:103 --failback 0',
      [
        '# Start 104 elsewhere, as root on ovh1:',
        '# Do this only if you have seen that ovh2 is off. If it still runs, 104 runs twice.',
        "! pvecm nodes | grep ' ovh2$' &&",
        'pvesh set /cluster/replication/104-0 --disable 1 &&',
        `${endReceiveLine([104])} &&`,
        'mv /etc/pve/nodes/ovh2/lxc/104.conf /etc/pve/nodes/ovh1/lxc/ &&',
        'pct start 104',
      ].join('\n'),
    ];
    expect(card.includes(endReceiveLine([103]))).toBe(setup !== 'ssh');
    const possible = { watch: 0, changes: 1, ssh: 3 }[setup];
    const labels = labelsOn(card);
    expect(labels.slice(0, labels.indexOf('Acknowledge'))).toEqual(buttons.slice(0, possible));
    expect(lines.filter((line) => card.includes(line))).toEqual(lines.slice(possible));
    expectWayToAllow(card, only({ watch: BOTH_STEPS, changes: 'bascule init --ssh' }));
    await expectNothingRefuses();

    const { jobs, ha } = world.simulator.world.state;
    jobs.get('103-0')!.disable = true;
    ha.resources.get('ct:103')!.failback = 0;
    await goesOn(80, 20);
    await world.simulator.plug('ovh2');
    await goesOn(80);
    await world.oscar.reads('ovh2 is back, replication of 103 nutrition is DISABLED', 'Open from');
    const back = await world.oscar.reads(
      'Left to do after the outage of ovh2: replication of 103',
      'copy what you need',
    );
    expect(back.includes('\npvesr enable 103-0')).toBe(setup === 'watch');
    expect(back).not.toContain('maintenance');
    expect(back.includes('then enable replication 103-0 by hand')).toBe(setup === 'watch');
    expect(back.includes('zfs list -o name,mountpoint | grep subvol-103-')).toBe(setup !== 'ssh');
    await expectNothingRefuses();
  });

  test('a failed backup and a full disk have a button or a line that mends them', async () => {
    await open(SETUPS[setup]);
    await goesOn(180, 60);
    trouble('guest-lock').begin(world.simulator);
    await expect.poll(() => world.simulator.tasks.of('ovh1').every(({ status }) => status !== 'running')).toBe(true);
    trouble('container-disk').begin(world.simulator);
    await goesOn(360, 60);
    const locked = await world.oscar.reads(BACKUP_FAILED, 'is locked', 'Acknowledge');
    expect(labelsOn(locked)[0]).toBe(setup === 'ssh' ? 'Unlock 117' : 'Acknowledge');
    expect(/Next: .*pct unlock 117/.test(locked)).toBe(setup !== 'ssh');
    expectWayToAllow(locked, only({ watch: BOTH_STEPS, changes: 'bascule init --ssh' }));
    trouble('guest-lock').end(world.simulator);
    await goesOn(360, 120);
    if (setup !== 'watch') await world.oscar.reads(BACKUP_FAILED, 'Retry 117');
    if (setup === 'ssh')
      await expect.poll(() => world.oscar.sees().join()).not.toMatch(/\[Unlock|type \/pve ct unlock/);
    const backup = await world.oscar.reads(BACKUP_FAILED, 'that lock is gone', 'Acknowledge');
    expect(backup).not.toMatch(/unlock/i);
    expect(labelsOn(backup).includes('Retry 117')).toBe(setup !== 'watch');
    const vzdump =
      'as root on ovh1:\nvzdump 117 --storage backups --mode snapshot --compress zstd --prune-backups keep-all=1';
    expect(backup.includes(vzdump)).toBe(setup === 'watch');
    expectWayToAllow(backup, only({ watch: 'bascule init --changes' }));

    const disk = await world.oscar.reads('Disk FULL', '102 off-query', 'Acknowledge');
    expect(labelsOn(disk).includes('Add 16 GiB to 102')).toBe(setup !== 'watch');
    expect(disk.includes('\npct resize 102 rootfs +16G')).toBe(setup === 'watch');
    expectWayToAllow(disk, only({ watch: 'bascule init --changes' }));
    await expectNothingRefuses();
  });
});

test('on 8.4 the line that stops a failback is that of the group, and a reading token counts as watching', async () => {
  await open({ pve: '8.4', token: WATCH.token });
  const { ha } = world.simulator.world.state;
  ha.groups.set('home', { group: 'home', nodes: 'ovh2:2,ovh3:1' });
  ha.resources.get('ct:103')!.group = 'home';
  await goesOn(60, 20);
  await world.simulator.unplug('ovh2');
  await goesOn(240);
  const card = await world.oscar.reads('Failover from ovh2', 'ha-manager groupset home --nofailback 1', 'Acknowledge');
  expect(card).toContain('pvesr disable 103-0');
  expectWayToAllow(card, BOTH_STEPS);
  const [id] = (await world.store.incidents({ states: ['open'] })).filter(({ key }) => key === 'node/ovh2');
  expect(await answerTo(() => world.oscar.says(`alert show ${id!.id}`))).toContain('pvesr disable 103-0');
  // Its line is for the node that must stay off.
  expect(await answerTo(() => world.oscar.says('ct start 104'))).toContain('Do not start or reconnect ovh2');
});

test('with the reading token, a guest without a replica gets the line that adds one, not advice to leave HA', async () => {
  await open({ token: WATCH.token });
  const list = await answerTo(() => world.oscar.says('replication missing'));
  expect(list).toContain('pvesr create-local-job 201-0 ovh3');
  expect(list).not.toContain('token lacks');
  await world.polls();
  const [alert] = (await world.store.incidents({ states: ['open'] })).filter(({ key }) => key === 'guest/201/failover');
  const card = await answerTo(() => world.oscar.says(`alert show id:${alert?.id}`));
  expect(card).toContain('pvesr create-local-job 201-0 ovh2');
  expect(card).not.toContain('out of HA');
});

describe('a typed command that the set-up cannot do', () => {
  const typed = (text: string) => answerTo(() => world.oscar.says(text));

  test('is refused with the reason, the line for the right node and the step of init, and opens no form', async () => {
    await open(WATCH);
    const stop = await typed('ct stop staging');
    expect(stop).toContain('The bot is read-only on this cluster');
    expect(stop).toContain('as root on ovh4:\n# Unsaved data is lost.\npct stop 120');
    expect(stop).not.toContain('whoami');
    expectWayToAllow(stop, 'bascule init --changes');
    expect(await typed('ct create')).toContain('Next: create it in Proxmox, with Create CT');
    expectWayToAllow(await typed('ssh grant'), BOTH_STEPS);
    expect(await typed('ct stop stagin')).toContain('did you mean 120 staging?');
    expect(await typed(`snapshot create 120 snapshot:"a;b"`)).toContain('pct snapshot 120 NAME');
    expect(await typed('replication add 120 ovh1 schedule:*/5')).toContain("120-0 ovh1 --schedule '*/5'");

    await world.mallory.says('ct stop 120');
    expect(await world.mallory.seesRefusal()).not.toContain('ovh4');
    expect(await world.store.requests({})).toEqual([]);
  });

  test('names SSH where only that is missing, also for the drain of a node with HA guests', async () => {
    await open({});
    expectWayToAllow(await typed('ct unlock 120'), 'bascule init --ssh');
    const drain = await typed('node drain ovh2 down:yes');
    expect(drain).toContain('maintenance mode of HA, and the bot has no node account on ovh2');
    expect(drain).toMatch(/node-maintenance enable ovh2.*bascule init --ssh/);
  });

  test('works as soon as the token has the right', async () => {
    await open({});
    const role = world.simulator.world.state.roles.get('BasculeOperate')!;
    role.privs = role.privs.filter((name) => name !== 'VM.PowerMgmt');
    expect(await typed('ct start 115')).toContain("The bot's token lacks VM.PowerMgmt on /vms");
    role.privs.push('VM.PowerMgmt');
    expect(await typed('ct start 115')).toContain(RUN_IT);
  });
});

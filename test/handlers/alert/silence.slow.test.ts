import { describe, expect, onTestFinished, test } from 'vitest';
import { alertSilence } from '../../../handlers/alert/silence.ts';
import { EXPECTED_LABEL } from '../../../src/core/alerts/expected-offer.ts';
import type { News } from '../../../src/core/alerts/news.ts';
import { NODE_UNREACHABLE } from '../../../src/core/text/common-words.ts';
import { full } from '../../src/core/alerts/sample-news.ts';
import { HOUR, MINUTE, news, open } from '../../src/incidents/news-world.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openFleetWorld } from '../../support/fakes/fleet-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';

test('alert silence is confirmed and audited, and what is still wrong at its end is posted', async () => {
  const { world, take, tick, lost, cards } = await open();
  await world.oscar.says('alert silence node:ovh2 for:2h reason:"new RAM"');
  await world.oscar.reads('Not posted', 'Still posted', 'whatever is still wrong at the end');
  await world.oscar.runsIt();
  const { id } = await world.becomes('done', 'alert silence');
  expect(await world.store.auditOf(id)).toContainEqual(expect.objectContaining({ who: 'oscar' }));
  await take(lost());
  await tick();
  expect(cards().join()).not.toContain(`${NODE_UNREACHABLE}: ovh2`);
  await tick(2 * HOUR + MINUTE);
  await world.oscar.seesAlert('node-lost', 'ovh2', 'critical ·');
});

test('the card of a storage that is switched off on purpose silences that storage alone, with the reason', async () => {
  const { world, take } = await open();
  const text = 'Storage NOT AVAILABLE: backups on every node';
  await take(news({ kind: 'storage-offline', incident: 'storage/backups', facts: { storage: 'backups' }, text }));
  await world.oscar.types('This is expected…', 'only on at night', 'reason');
  await world.oscar.runsIt();
  await world.becomes('done', 'alert silence');
  expect(await world.bot.incidents.silences('off')).toMatchObject([{ storage: 'backups', reason: 'only on at night' }]);
});

describe('“This is expected…” on a card', () => {
  async function ask(world: World, reason: string, more: Record<string, string> = {}) {
    await world.oscar.fills(EXPECTED_LABEL, { reason, ...more });
    return (await world.becomes('waiting', 'alert silence')).id;
  }
  async function confirm(world: World, id: string) {
    await world.oscar.runsIt(id);
    await world.becomes('done', 'alert silence');
    world.clock.passes(2 * MINUTE);
    await world.bot.incidents.tick();
    await world.settled();
  }

  test('the silence ends with its problem, and when that comes back, the form suggests that it is regular', async () => {
    const { world, take, tick, at, firstOpenAlert } = await open();
    const form = async () =>
      alertSilence.buttonForm?.(
        { id: (await firstOpenAlert()).id, for: '' },
        {
          alert: (id) => world.store.incident(id),
          kept: { entries: (shelf) => world.store.keptRecords(shelf) },
          now: world.clock.now(),
        },
      );
    await take(full(92));
    expect((await form())?.values).toBeUndefined();
    await confirm(world, await ask(world, 'one large copy'));
    expect(await firstOpenAlert()).toMatchObject({ heldFor: 'silenced' });
    await take(full(50, { kind: 'storage-ok', severity: 'info', phase: 'ends' }));
    await tick(2 * HOUR);
    expect(await world.bot.incidents.silences('off')).toEqual([]);
    await take(full(92, { at: at() }));
    expect((await firstOpenAlert()).heldFor).toBeUndefined();
    expect((await form())?.values).toEqual({ regular: 'yes' });
  });

  test('a regular silence applies when the state comes back, and a worse state is posted and can be accepted too', async () => {
    const { world, take, tick, at, cards, firstOpenAlert } = await open();
    await take(full(92, { at: at() + 200 }));
    await confirm(world, await ask(world, 'archive', { regular: 'yes' }));
    const posts = cards().length;
    await take(full(50, { kind: 'storage-ok', severity: 'info', phase: 'ends' }));
    world.clock.passes(2 * HOUR);
    await take(full(92, { at: at() }));
    expect(await firstOpenAlert()).toMatchObject({ heldFor: 'silenced' });
    expect(cards().length).toBeLessThanOrEqual(posts + 1);
    await world.oscar.says(`alert silence id:${(await firstOpenAlert()).id} reason:again`);
    await world.oscar.reads('already silenced');

    await take(full(98, { phase: 'goes-on', severity: 'error', at: at() }));
    await world.oscar.reads('98 % full');
    await confirm(world, await ask(world, 'still an archive'));
    expect(await firstOpenAlert()).toMatchObject({ heldFor: 'silenced' });
    const silences = await world.bot.incidents.silences('off');
    expect(silences).toMatchObject([{ reason: 'still an archive' }]);

    await world.oscar.says(`alert unsilence ${silences[0]!.id}`);
    await world.oscar.runsIt('end the silence');
    await world.becomes('done', 'alert unsilence');
    await tick();
    expect((await firstOpenAlert()).heldFor).toBeUndefined();
  });

  test('a failed backup is closed, but neither the next failure nor one that came after the plan', async () => {
    const { world, take, tick, at, firstOpenAlert } = await open();
    const fails = (phase: News['phase']) => {
      world.clock.passes(4 * MINUTE);
      return take(news({ phase, startedAt: at(), endedAt: at() + 190 }));
    };
    await fails('opens');
    await confirm(world, await ask(world, 'wrong storage'));
    await world.oscar.reads('Closed: “Backup FAILED');
    expect(await firstOpenAlert()).toBeUndefined();

    await fails('goes-on');
    expect((await firstOpenAlert()).heldFor).toBeUndefined();
    const request = await ask(world, 'once more');
    await fails('goes-on');
    await world.oscar.runsIt(request);
    await world.oscar.reads('changed since this request');
    await tick();
    expect(await firstOpenAlert()).toMatchObject({ state: 'open' });
  });

  test('policies apply to the silence, and nobody accepts the problem of a hidden guest', async () => {
    const directory = site({
      'site.cedar': `@id("site.hidden") forbid (principal == Person::"oscar", action == Action::"guest.see", resource is Guest) when { resource.vmid == 104 };
       @id("site.loud") @says("The wiki stays monitored") forbid (principal, action == Action::"alert.silence", resource is Guest) when { resource.vmid == 117 };`,
    });
    const { world, take } = await open({}, { policy: { directory } });
    await take(news({ guests: [{ vmid: 104 }, { vmid: 117 }] }));
    await world.oscar.fills(EXPECTED_LABEL, { reason: 'scratch' });
    await world.oscar.reads('not only about your guests');
    await world.nina.fills(EXPECTED_LABEL, { reason: 'scratch' });
    await world.nina.reads('The wiki stays monitored');
    expect(await world.store.requests({ states: ['waiting', 'done'] })).toEqual([]);
  });
});

test('with one cluster, a silence names a Backup Server, a datastore or a job, also while the server is off', async () => {
  const fleet = await openFleetWorld({ at: '2027-01-12T20:00', clusters: ['s1'], isTidy: true, automations: [] });
  onTestFinished(() => fleet.close());
  await fleet.startBot();
  await fleet.passes(10, 5);
  await fleet.fleet.switchBackupServer(false);
  const datastore = fleet.fleet.backupServer.datastores[0]!.name;
  const [job] = fleet.fleet.cluster('s1').world.state.backupJobs.keys();
  for (const [typed, answer] of [
    ['storage:Central for:1h', 'silence backup server central on cluster s1, for 1 h'],
    ['storage:pbs cluster:all for:2h', 'silence backup server central on cluster s1, for 2 h'],
    [`storage:${datastore} for:3h`, `silence backup server central, datastore ${datastore}`],
    [`job:${job} for:3h`, `silence job ${job}`],
    ['storage:tape for:3h', 'There is no storage tape'],
  ] as const) {
    await fleet.alice.says(`alert silence ${typed}`);
    expect(await fleet.alice.reads(answer)).toContain(answer);
  }
});

import { expect, test } from 'vitest';
import { OPS } from '../../../support/fakes/bot-world.ts';
import { HOST, openSpareWorld, SPARE_HOST, type SpareWorld, siteGuest } from '../../../support/fakes/spare-world.ts';

const alerting = ({ pages }: { pages: readonly { state: string; title: string }[] }) =>
  pages.filter(({ state }) => state === 'alerting').map(({ title }) => title);

async function failOver(world: SpareWorld): Promise<void> {
  await world.dies('prod');
  for (const vmid of [101, 102]) await world.restoresInProxmox('spare', vmid);
  await world.passes(1, 0.5);
}

const openTwinAlerts = async ({ store }: SpareWorld) =>
  (await store.incidents({ states: ['open'] })).filter(({ kind }) => kind === 'guest-twin-runs');

test('a host that boots beside its spare is paged at once, and the button sets its stale copies aside', async () => {
  const world = await openSpareWorld();
  await failOver(world);

  const heard = await world.hears(() => world.boots('prod', 1.5));

  expect(alerting(heard).at(-1)).toContain('Runs TWICE: 101 wiki, 102 frontal, in prod and in another');
  const card = heard.messages.find(({ title }) => title.includes('TWICE'));
  expect(card?.text).toContain('in prod and in spare (virt2)');
  expect(card?.text).toContain('Stale in prod: 101 wiki, 102 frontal.');
  const later = await world.hears(() => world.passes(8, 2));
  expect([...heard.messages, ...later.messages, ...later.replies].map(({ title }) => title).join()).not.toContain(
    'All back',
  );

  const plan = await world.presses('Set aside the stale copies in prod');
  expect(plan.text).toContain('since the backup from which its twin was restored');
  expect(plan.text).not.toContain('backup:yes');
  await world.carriesOut(plan);
  await world.passes(1, 0.5);

  expect([world.guest('prod', 101)?.running === true, world.guest('spare', 101)?.running]).toEqual([false, true]);
  expect(await openTwinAlerts(world)).toEqual([]);
  await world.person('alice').reads('Resolved: two running copies of');
  const back = await world.types('recover 101 target:virt1 cluster:prod');
  expect(back.text).toContain('starts at boot, and would then run TWICE');
  await world.carriesOut(back);
  const { text, request } = await world.types('start 101 cluster:prod');
  expect(text).toContain('CT 101 wiki would run TWICE: it runs in another cluster');
  expect(request?.plan.risks.map(({ code }) => code)).toContain('runs-twice');
});

test('a standby that boots first after a power cut makes nobody stale, and people can choose in any channel', async () => {
  const world = await openSpareWorld({
    cluster: (name) => (name === 'spare' ? { alerts: [{ slack: OPS, pools: ['lab'] }] } : {}),
  });
  await world.restoresInProxmox('spare', 101, { start: false });
  await world.passes(2);
  await world.dies('spare', 0);
  await world.dies('prod');
  await world.boots('spare', 1);

  const { messages } = await world.hears(() => world.boots('prod', 1.5), OPS);

  const card = messages.find(({ title }) => title.includes('TWICE'));
  expect(card?.text).toMatch(/In prod: no restore seen, last ran alone .* In the other cluster: restored .*, last ran/);
  await world.carriesOut(await world.presses('Set aside the copies in the other cluster'));
  expect([world.guest('prod', 101)?.running, world.guest('spare', 101)]).toEqual([true, undefined]);
});

test('a button for the other cluster acts there from the channel of this one, where a typed line is refused', async () => {
  const world = await openSpareWorld({
    cluster: (name) => (name === 'prod' ? { channels: [OPS] } : {}),
    before: async (site) => {
      await site.restoresInProxmox('spare', 101);
      await site.clustersLive(60_000);
    },
  });

  expect((await world.types('shutdown 101 cluster:spare')).text).toContain('wrong channel');
  await world.carriesOut(await world.presses('Set aside the copies in spare'));

  expect([world.guest('prod', 101)?.running, world.guest('spare', 101)?.running === true]).toEqual([true, false]);
});

test('a pair that runs at the first look calls nobody, and stays accepted when the bot and both guests restart', async () => {
  const world = await openSpareWorld({
    before: async (site) => {
      await site.restoresInProxmox('spare', 101);
      await site.clustersLive(60_000);
    },
  });
  const [alert] = await openTwinAlerts(world);
  expect(alert).toMatchObject({ severity: 'warning', news: [{ isQuiet: true }] });
  expect(alert?.news[0]?.text).toContain('Which copy has the newer data?');

  await world.carriesOut(`alert silence id:${alert?.id} reason:"a lab on its own network" cluster:${alert?.cluster}`);
  const heard = await world.hears(async () => {
    await world.stopBot();
    await world.startBot();
    for (const cluster of ['spare', 'prod']) {
      await world.power(cluster, 101, 'shutdown');
      await world.passes(2);
      await world.power(cluster, 101, 'start');
      await world.passes(2);
    }
  });

  expect(alerting(heard)).toEqual([]);
  expect(heard.messages.map(({ title }) => title).join()).not.toContain('TWICE');
  expect(alerting(await world.hears(() => world.restoresInProxmox('spare', 100).then(() => world.passes(2))))).toEqual([
    expect.stringContaining('Runs TWICE: 100 dns,'),
  ]);
});

test('a stopped standby, a disconnected copy and a namesake raise nothing, until the cable is plugged in', async () => {
  const net0 = 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:99:99:99,type=veth';
  const spare = { ...SPARE_HOST, guests: [siteGuest(100, 'dns', { node: 'virt2', config: { net0 } })] };
  const world = await openSpareWorld({
    sites: { spare },
    cluster: (name) => (name === 'prod' ? { alerts: [{ slack: 'C00PROD' }] } : {}),
  });
  for (const vmid of [101, 102]) await world.restoresInProxmox('spare', vmid, { start: false });
  const card = String(world.guest('spare', 101)?.config.net0);
  const setCard = (line: string) => world.asRoot('spare', 'PUT', '/nodes/virt2/lxc/101/config', { net0: line });
  await setCard(`${card},link_down=1`);
  await world.power('spare', 101, 'start');
  await world.passes(3);
  expect(await openTwinAlerts(world)).toEqual([]);

  await setCard(card);
  const { messages } = await world.hears(() => world.passes(2, 0.5), OPS);

  // The alerts of prod go to another channel.
  expect(messages.map(({ text }) => text).join()).toMatch(/Runs TWICE: 101 wiki, in spare and in another cluster/);
  expect(JSON.stringify(messages.map(({ raw }) => raw))).not.toMatch(/prod|virt1/);
});

test('a plan on the spare warns while the dead host’s guest may come back, and the spare’s own backups count', async () => {
  const world = await openSpareWorld({ sites: { prod: HOST, spare: { ...SPARE_HOST, job: '09:40' } } });
  await world.dies('prod');

  const plan = await world.types('restore 101 overwrite:yes start:yes cluster:spare');
  expect(plan.text).toContain('would run TWICE: it ran in another cluster when that last answered');
  const heard = await world.hears(async () => {
    await world.carriesOut(plan);
    await world.passes(4);
    await world.until('09:50', 5);
  });

  expect(heard.messages.map(({ title }) => title).join()).not.toMatch(/No backup/);
  expect((await world.types('backup list cluster:spare')).text).toContain('Backups OK');
});

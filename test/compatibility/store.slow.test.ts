import { TOTP } from 'otpauth';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { checkAudit, openAudit } from '../../adapters/store/audit-reader.ts';
import { openSecondFactors } from '../../src/app.ts';
import { createAuditSealer } from '../../src/core/store/audit-chain.ts';
import { GRANT_RECORDS } from '../../src/core/store/kept-records.ts';
import { startPostgres } from '../support/fakes/postgres.ts';
import { AUDIT_KEY, fill } from './store-fixture.ts';
import { type OpenOptions, openUpgradedWorld, stores, type UpgradedWorld } from './upgraded-world.ts';

/** Whoever updates Bascule keeps their store: today's bot goes on where that of each released format was killed. */

const postgres = await startPostgres();
afterAll(() => postgres?.stop());

let open: UpgradedWorld;
afterAll(() => open?.world.close());

const engines = ['SQLite', ...(postgres ? ['PostgreSQL'] : [])];

describe.each(stores.flatMap((store) => engines.map((engine) => ({ store, engine }))))('$store on $engine', (which) => {
  const opened = async (tookEffect: boolean, trouble?: OpenOptions['trouble']) => {
    await open?.world.close();
    const url = which.engine === 'PostgreSQL' ? await postgres!.fresh() : undefined;
    open = await openUpgradedWorld(which.store, { tookEffect, trouble, ...(url === undefined ? {} : { url }) });
    await open.world.settled();
  };
  const format = Number(which.store.split('-')[1]);
  const request = (guest: string) => open.world.store.request(open.runs.get(guest)!.id);
  const effects = (kind: string, vmid: number) => open.world.simulator.effects.count(kind, vmid);
  /** A message as the screen of somebody shows it who has not looked since. */
  const screen = (text: string) => open.rest.posted.findLast((message) => JSON.stringify(message).includes(text))!;

  beforeAll(() => opened(true));

  test('a run goes on after the step that Proxmox was at, and does nothing again', async () => {
    expect(await request('half')).toMatchObject({ state: 'done', left: [] });
    expect([effects('create', 105), effects('start', 105)]).toEqual([1, 1]);
    expect([...open.world.simulator.world.state.jobs.keys()]).toContain('105-0');
  });

  test('a call whose answer the old bot did not live to see is not sent again where it took effect', async () => {
    expect(await request('staging')).toMatchObject({ state: 'done' });
    expect(effects('stop', 120)).toBe(1);
  });

  test('a request that waits is approved by its old button, asked again once if its plan has changed, and runs once', async () => {
    const { alice, guest, settled, slack, store } = open.world;
    await alice.clicks('Approve', screen('waits'));
    const isAskedAgain = format < 9;
    await slack.waitFor(async () => (await request('waits'))?.state === (isAskedAgain ? 'superseded' : 'done'));
    if (isAskedAgain) {
      expect(effects('create', 100)).toBe(0);
      await alice.reads('Asked again: the plan changed', 'create CT 100 waits');
      await alice.clicks('Approve', 'Asked again: the plan changed');
    }
    await slack.waitFor(async () =>
      (await store.requests({ limit: 5 })).some(({ state, plan }) => state === 'done' && plan.target.vmid === 100),
    );
    await alice.clicks('Approve', screen('waits'));
    await settled();
    expect(effects('create', 100)).toBe(1);
    expect(guest(100)).toMatchObject({ node: 'ovh2', running: true });
  });

  test('an open incident is updated in its message, answers to its old buttons, and is resolved there', async () => {
    const { clock, oscar, polls, settled, simulator, slack, store } = open.world;
    const card = screen('offer.');
    const shown = () => slack.visibleText(slack.message(card.ts));
    const incident = async () => (await store.incidents({})).find(({ key }) => key === 'storage/backups');
    const look = async (share: number) => {
      fill(simulator, share);
      clock.passes(120_000);
      await polls();
    };
    await look(0.97);
    expect(shown()).toContain('97');
    await oscar.clicks(which.store === 'store-7' ? 'Ack' : 'Acknowledge', card);
    await slack.waitFor(async () => (await incident())?.acknowledged);
    await settled();
    expect(await incident()).toMatchObject({ state: 'open', severity: 'error', acknowledged: { by: 'oscar' } });
    await look(0.3);
    expect(await incident()).toMatchObject({ state: 'resolved' });
    expect(shown()).toContain('30');
    expect(new Set(slack.postCounts().values())).toEqual(new Set([1]));
  });

  test('grants, links, silences and second factors hold, and the audit is whole from its first record', async () => {
    const { world, rest } = open;
    expect(await world.store.keptRecords(GRANT_RECORDS)).toMatchObject([{ value: { person: 'nina', vmid: 103 } }]);
    await world.oscar.says('ssh who 103');
    await world.oscar.reads('nina-hub', '103');
    await world.oscar.says('alert list');
    await world.oscar.reads('node ovh4', 'new disks');
    const factors = openSecondFactors(world.config);
    const now = world.clock.now();
    const code = new TOTP({ secret: rest.secret }).generate({ timestamp: now });
    expect(await factors.check('nina', code, now)).toBeDefined();
    await factors.close();
    const reader = openAudit(world.config.store);
    expect(await checkAudit(reader, { keys: [createAuditSealer(AUDIT_KEY)] })).toMatchObject({
      wrongs: 0,
      unsealed: 0,
      first: 1,
    });
    await reader.close();
  });

  test.runIf(format >= 9)('alerts of SSH access and of HA stay open under their own kinds', async () => {
    const kinds = (await open.world.store.incidents({ states: ['open'] })).map(({ kind }) => kind);
    expect(kinds).toEqual(expect.arrayContaining(['ssh-access-wrong', 'ha-may-not-start']));
  });

  test('what is added to the audit has the names of the records before it', async () => {
    const reader = openAudit(open.world.config.store);
    const entries = (await reader.page(0)).map(({ entry }) => entry);
    await reader.close();
    const added = entries.filter(({ at }) => at > open.rest.at);
    // How a request ended decides what is known of it.
    const kindOf = ({ kind, body }: (typeof entries)[number]) => `${kind} ${(body as { state?: string }).state ?? ''}`;
    for (const [kind, before] of Map.groupBy(entries.slice(0, -added.length), kindOf)) {
      const [first, ...others] = before.map(({ body }) => Object.keys(body as object));
      const names = first!.filter((name) => others.every((keys) => keys.includes(name)));
      for (const { body } of added.filter((entry) => kindOf(entry) === kind))
        expect(Object.keys(body as object), kind).toEqual(expect.arrayContaining(names));
    }
    expect(new Set(added.map(({ kind }) => kind)).size).toBeGreaterThan(3);
  });

  test('a run whose next step fails undoes what the old bot did', async () => {
    const refusal = { kind: 'answer', status: 403, reason: 'Permission check failed' } as const;
    await opened(true, ({ simulator }) =>
      simulator.onRequest({ method: 'POST', path: '/cluster/replication' }, refusal),
    );
    expect(await request('half')).toMatchObject({ state: 'failed', left: [] });
    expect([effects('create', 105), open.world.guest(105)]).toEqual([1, undefined]);
  });

  test('where a call without an answer took no effect, it is in doubt, since it may still do so', async () => {
    await opened(false);
    expect(await request('staging')).toMatchObject({ state: 'in-doubt' });
    expect(effects('stop', 120)).toBe(0);
  });
});

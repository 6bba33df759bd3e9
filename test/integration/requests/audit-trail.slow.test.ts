import { createHmac } from 'node:crypto';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { checkAudit, openAudit } from '../../../adapters/store/audit-reader.ts';
import { describeAuditCheck } from '../../../src/cli/audit/verify.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { makeLog } from '../../../src/core/log.ts';
import { createAuditSealer } from '../../../src/core/store/audit-chain.ts';
import { WAS_NOT_RUN } from '../../../src/core/text/common-words.ts';
import { AuditAnchors, parseAuditAnchor, readAuditAnchors } from '../../../src/health/audit-anchors.ts';
import { OPS, openWorld, PEOPLE, type World } from '../../support/fakes/bot-world.ts';

const key = createAuditSealer(Buffer.alloc(32, 7));
const folder = mkdtempSync(join(tmpdir(), 'bascule-anchor-'));
const anchors = join(folder, 'anchors.log');
/** What the webhook was sent, and what it answers. */
const heard: { readonly body: string; readonly signature: string }[] = [];
let answers = 200;
const collector = createServer((request, response) => {
  let body = '';
  request.on('data', (chunk) => {
    body += chunk;
  });
  request.on('end', () => {
    if (answers === 200) heard.push({ body, signature: String(request.headers['x-bascule-signature']) });
    response.writeHead(answers).end();
  });
});

const GROUP = 'S000OPS';
const HOUR = 3_600_000;

let world: World;
beforeAll(async () => {
  await new Promise<void>((resolve) => collector.listen(0, '127.0.0.1', resolve));
  const { port } = collector.address() as AddressInfo;
  world = await openWorld({
    sealer: key,
    watch: true,
    config: {
      people: {
        alice: { ...PEOPLE.alice, roles: ['admin'], name: 'Alice Ångström' },
        oscar: {
          ...PEOPLE.oscar,
          roles: ['operator'],
          name: 'Oscar [x](http://evil.example) <b>{run}</b>\nbascule:other',
        },
        vera: { ...PEOPLE.vera, roles: ['viewer'] },
      },
      roles: { operator: { slackGroups: [GROUP] } },
      limits: { commands: 30 },
      audit: {
        anchor: {
          file: anchors,
          webhook: { url: `http://127.0.0.1:${port}/audit`, secret: 'a secret of sixteen' },
          chat: { slack: OPS },
        },
      },
    },
  });
  world.slack.group(GROUP, []);
});
afterAll(async () => {
  await world?.close();
  collector.close();
  rmSync(folder, { recursive: true });
});

const latest = async (kind: string) =>
  (await world.store.searchAudit({ limit: 100 })).find((entry) => entry.kind === kind);

test('one request can be read from who asked to the tasks on the cluster', async () => {
  const { alice, oscar } = world;
  await oscar.says('ct create hostname:fresh node:ovh1');
  await oscar.seesRequest('create CT 100 fresh');
  await alice.clicks('Approve');
  await oscar.reads('CT 100 fresh runs on ovh1');
  await world.settled();
  const { fingerprint, id } = await world.request('ct create');
  const entries = await world.store.auditOf(id);
  const of = (kind: string) => entries.filter((entry) => entry.kind === kind);
  expect(of('request')).toMatchObject([{ who: 'oscar', body: { command: 'ct create', cluster: 'off', vmid: 100 } }]);
  expect(of('plan')).toMatchObject([{ body: { fingerprint, plan: { title: 'Create CT 100 fresh on ovh1' } } }]);
  expect(of('vote')).toMatchObject([{ who: 'alice', body: { vote: 'approve', fingerprint } }]);
  for (const kind of ['verdict', 'vote', 'approved'])
    for (const { body } of of(kind)) expect(body['policies'], kind).not.toEqual([]);
  const steps = of('result').map(({ body }) => `${body['step']} ${body['state']}`);
  expect(steps).toEqual(['create done', 'start done', 'replicate done']);
  const tasks = world.simulator.nodes.flatMap((node) => world.simulator.tasks.of(node)).map(({ upid }) => upid);
  expect(of('outcome')).toMatchObject([{ body: { state: 'done' } }]);
  expect(of('outcome')[0]!.body['upids']).toEqual(tasks.filter((upid) => upid.includes(':100:')).sort());

  await alice.says(`audit show ${id}`);
  const card = await alice.reads(`${entries.length} audit records of ${id}`);
  for (const part of ['Asked by', 'oscar', 'alice (approve', fingerprint.slice(0, 16), 'create done', 'UPID:ovh1:'])
    expect(card).toContain(part);
});

test('who asked and who approved stands in what Proxmox keeps, whatever they are called', async () => {
  const { id } = await world.request('ct create');
  const by = 'by Oscar x http evil example b run b bascu…, approved by Alice Ångström';
  expect(world.guest(100)?.config['description']).toContain(`\nbascule:${id} ${by}`);
  expect([...world.simulator.world.state.jobs.values()].find((job) => job.guest === 100)?.comment).toBe(
    `bascule:${id} ${by}`,
  );
});

describe('what was not done', () => {
  test('is written down when it could not be read, without the secret somebody typed', async () => {
    await world.oscar.says('ct create hostname:new password:hunter2hunter2');
    await world.oscar.reads('password');
    expect(await latest('not-understood')).toMatchObject({ who: 'oscar' });
    expect(JSON.stringify(await world.store.searchAudit({ limit: 100 }))).not.toContain('hunter2');
  });

  test('is written down when nobody could say which groups somebody is in', async () => {
    world.clock.passes(11_000);
    world.slack.failNext('usergroups.users.list', { kind: 'error', error: 'internal_error' });
    await world.vera.says('ct stop 120');
    await world.vera.reads(`ct stop ${WAS_NOT_RUN}`, 'group roles are unknown');
    expect(await latest('not-planned')).toMatchObject({
      who: 'vera',
      body: { command: 'ct stop', failure: { why: expect.stringContaining('group roles are unknown') } },
    });
  });

  test('is written down in full, but a flood of it ends where the limits of an account do', async () => {
    const before = (await world.store.auditHead()).seq;
    for (let n = 0; n < 45; n += 1)
      await world.bot.receiver.command({
        delivery: `flood-${n}`,
        actor: { platform: 'slack', id: 'U0MALLORY', name: 'Mallory' },
        place: { platform: 'slack', channel: OPS },
        input: { text: `ct list ${'x'.repeat(5000)}` },
        reply: async () => undefined,
      });
    const entries = await world.store.auditFrom(before, 100);
    expect(entries.length).toBeLessThan(45);
    expect(entries.at(-1)?.kind).toBe('too-much');
    expect(JSON.stringify(entries[0]).length).toBeLessThan(1500);
  });
});

describe('audit show', () => {
  test('finds by person, guest, command and time, for admins only and for them alone', async () => {
    const { alice, oscar, vera } = world;
    await vera.says('ct show 120');
    await vera.reads('staging');
    await vera.says('audit show person:vera');
    await vera.seesRefusalOf('audit show');
    await alice.says('audit show person:vera');
    expect(await alice.reads('REFUSED', 'audit show reads:yes person:vera')).not.toContain('ct show');
    await alice.says('audit show reads:yes person:vera');
    await alice.reads('newest first', 'ct show vmid:120', 'REFUSED', 'No policy permits');
    await alice.says('audit show vmid:staging reads:yes');
    await alice.reads('2 requests in the audit,', 'ct show vmid:120', 'ct stop vmid:120');
    await alice.says('audit show action:ct.create vmid:100 since:1h');
    await alice.reads('1 request in the audit,', 'Create CT 100 fresh', 'done', 'oscar', 'approved by alice');
    await alice.says('audit show person:nobody');
    await alice.reads('Nobody here is called nobody');
    await alice.says('audit show since:sometime');
    await alice.reads('"sometime" is not a time', 'such as 2026-12-01');
    expect(oscar.sees().join('\n')).not.toContain('newest first');
  });

  test('goes on where the page before ended, whatever is recorded meanwhile', async () => {
    await world.alice.says('audit show reads:yes person:slack:U0MALLORY');
    const first = await world.alice.reads('20 requests in the audit, newest first', 'Older ones');
    const next = /audit show (reads:yes person:Mallory#\w+ .*page:2)/.exec(first)?.[1];
    await world.alice.says(`audit show ${next}`);
    const second = await world.alice.reads('page 2');
    const ids = (text: string) => [...text.matchAll(/\bId (\d+)/g)].map(([, id]) => id);
    expect(ids(first).length).toBeGreaterThan(0);
    expect(ids(first).filter((id) => ids(second).includes(id))).toEqual([]);
  });

  test('finds what never became a request by the number that the list shows', async () => {
    const { alice, vera } = world;
    await vera.says('ct show 120');
    await vera.reads('staging');
    await alice.says('audit show person:vera action:ct.show');
    const list = await alice.reads('newest first', 'ct show vmid:120');
    expect(list).not.toMatch(/slack:\S+-/);
    const [, number] = /audit show (\d+) shows the newest request in full/.exec(list) ?? [];
    await alice.says(`audit show id:${number}`);
    await alice.reads(`Audit record ${number}`, 'vera', 'command=ct show');
    await alice.says('audit show id:99999999');
    await alice.reads('No audit records of 99999999');
  });
});

describe('the end of the audit', () => {
  test('stands in the file as soon as a run is over, long before the hour is', async () => {
    const outcome = await latest('outcome');
    await world.slack.waitFor(async () => readAuditAnchors(anchors).at(-1)!.seq >= outcome!.seq, 'the anchor');
    expect(heard).toHaveLength(1);
  });

  test('is written down in a file, by a signed webhook and in a channel, and only when it has moved', async () => {
    world.clock.passes(HOUR);
    await world.slack.waitFor(() => heard.length > 1, 'the webhook');
    await world.settled();
    const seqs = readAuditAnchors(anchors).map(({ seq }) => seq);
    expect(seqs).toEqual([...new Set(seqs)].sort((a, b) => a - b));
    const told = heard.map(({ body }) => parseAuditAnchor(JSON.parse(body).head, 'webhook').seq);
    expect(told).toEqual([...new Set(told)].sort((a, b) => a - b));
    const { body, signature: signed } = heard.at(-1)!;
    expect(signed).toBe(`sha256=${createHmac('sha256', 'a secret of sixteen').update(body).digest('hex')}`);
    expect(seqs).toContain(told.at(-1));
    await world.vera.reads('Audit anchor', JSON.parse(body).head);
  });

  test('goes into the file at once after a decision, and nobody is sent a message for it', async () => {
    const file = join(folder, 'decisions.log');
    const { anchors: hour, records, shown } = hourly(file);
    const ends = () => (existsSync(file) ? readAuditAnchors(file).map((anchor) => anchor.seq) : []);
    hour.start();
    await expect.poll(() => shown).toEqual(['anchor/1']);
    for (const seq of [2, 5]) {
      records(seq);
      hour.anchorNow();
      await expect.poll(() => ends().at(-1)).toBe(seq);
    }
    expect([ends(), shown]).toEqual([[1, 2, 5], ['anchor/1']]);
    await hour.stop();
    expect([ends(), shown]).toEqual([
      [1, 2, 5],
      ['anchor/1', 'anchor/5'],
    ]);
  });

  test.each([
    ['while much is decided', true],
    ['while nothing is', false],
  ])('is sent to the others once an hour though the file cannot be written, %s', async (_, decided) => {
    const { anchors: hour, passes, records, shown, tried } = hourly(join(folder, 'missing', 'anchors.log'));
    hour.start();
    await passes(0);
    for (let seq = 2; seq <= 122; seq += 1) {
      records(seq);
      if (decided) hour.anchorNow();
      await passes(30_000);
    }
    expect(shown).toEqual(['anchor/1', 'anchor/121']);
    expect(tried.length).toBe(61);
    await hour.stop();
  });

  test('is not written down because a request with a vote goes on waiting', async () => {
    const { alice, bot, clock, store } = world;
    await alice.says('ct reboot 103');
    const { fingerprint, id, place } = await world.becomes('waiting', 'ct reboot');
    const actor = { platform: 'slack', id: PEOPLE.alice.slack, name: 'alice' } as const;
    const vote = { person: 'alice', kind: 'confirm', actor, place, roles: ['admin'], fingerprint } as const;
    await store.vote(id, { ...vote, typed: false, factor: false, at: clock.now() }, []);
    const soon = vi.spyOn(AuditAnchors.prototype, 'anchorNow');
    await bot.requests.recount();
    expect(soon).not.toHaveBeenCalled();
    await bot.requests.cancel(id, 'alice');
    expect(soon).toHaveBeenCalled();
    soon.mockRestore();
  });

  test('proves the newest record, and tells when it is gone', async () => {
    const reader = openAudit(world.config.store as { file: string });
    const proofs = { keys: [key], anchors: readAuditAnchors(anchors) };
    expect(await checkAudit(reader, proofs)).toMatchObject({
      wrongs: 0,
      anchored: { seq: proofs.anchors.at(-1)!.seq },
    });
    await reader.close();
  });

  test.each([5, 7])('is proven up to where it was anchored, and no further, with %i records', (last) => {
    const found = { records: last, first: 1, last, wrong: [], wrongs: 0, unsealed: 0, unknown: 0 };
    const anchored = { seq: 5, hash: 'a'.repeat(64), from: 'anchors.log, 03:00' };
    const said = describeAuditCheck('store', { ...found, anchored }, true, [anchored]).join('\n');
    expect(said).toContain('Proved: nothing is missing up to record 5 (anchors.log, 03:00)');
    expect(said.includes('The 2 newer records have no anchor.')).toBe(last === 7);
    expect(said).toContain(`Not proved: that ${last} is the last record`);
  });

  test('raises the alarm once while it cannot be written down, and says when it can again', async () => {
    answers = 503;
    const { seq } = await world.store.auditHead();
    await world.vera.says('ct list');
    await world.slack.waitFor(async () => (await world.store.auditHead()).seq > seq, 'the record of her look');
    world.clock.passes(HOUR);
    await world.vera.reads('Audit anchor NOT written', 'it answered 503');
    answers = 200;
    world.clock.passes(HOUR);
    await world.vera.reads('Resolved: audit anchors are written again');
    expect(
      world.vera.sees().filter((text) => /Audit anchor NOT written|audit anchors are written again/.test(text)),
    ).toHaveLength(1);
  });
});

/** Anchors in a file and, once an hour, in a channel. Time stands still until it `passes`, which ends when they wait again. */
function hourly(file: string) {
  const remembered = new Map<string, string>();
  const shown: string[] = [];
  const tried: string[] = [];
  let seq = 1;
  let now = 0;
  let waits = false;
  let look = () => {};
  const anchors = new AuditAnchors({
    config: { clusters: {}, audit: configSchema.shape.audit.parse({ anchor: { file, chat: { slack: OPS } } }) },
    store: {
      auditHead: async () => ({ seq, hash: 'a'.repeat(64), seal: '' }),
      auditFrom: async () => [],
      setting: async (name) => {
        if (name.includes(file)) tried.push(name);
        return remembered.get(name);
      },
      saveSetting: async (name, value) => void remembered.set(name, value),
    },
    outbox: { show: async (id) => void shown.push(id) },
    notices: { post: async () => undefined },
    clock: {
      now: () => now,
      wait: (ms, signal) =>
        new Promise((resolve) => {
          const until = now + ms;
          const ends = () => {
            waits = false;
            resolve();
          };
          look = () => now >= until && ends();
          waits = true;
          if (signal?.aborted) ends();
          else signal?.addEventListener('abort', ends, { once: true });
        }),
    },
    log: makeLog('silent'),
  });
  return {
    anchors,
    shown,
    tried,
    records: (last: number) => {
      seq = last;
    },
    passes: async (ms: number) => {
      now += ms;
      if (waits) look();
      await vi.waitFor(() => expect(waits).toBe(true), { interval: 1, timeout: 20_000 });
    },
  };
}

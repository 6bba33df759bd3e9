import { describe, expect, test } from 'vitest';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { OPS, TWO_OTHERS, type World } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

const approvers = async (world: World) =>
  (await world.request()).votes.filter(({ kind }) => kind === 'approve').map(({ person }) => person);
const OWN = 'You asked for this yourself; someone else has to approve it.';

describe('nobody approves their own request', () => {
  test('an operator who asked is told so, and nothing runs', async () => {
    const world = await openTestWorld();
    const { oscar } = world;
    await oscar.says('ct stop 120');
    await oscar.clicks('Approve');
    await oscar.reads('NOT ALLOWED', OWN);
    await world.settled();
    expect(await world.request()).toMatchObject({ state: 'waiting', votes: [] });
    expect(world.simulator.effects.count('stop', 120)).toBe(0);
  });

  test('an admin who asked is no exception', async () => {
    const world = await openTestWorld();
    const { alice } = world;
    await alice.says('ct stop 120');
    await alice.clicks('Approve');
    await alice.reads('NOT ALLOWED', OWN, 'common.own-request');
    expect((await world.request()).state).toBe('waiting');
    expect(world.writes()).toEqual([]);
  });

  test('another display name makes nobody another person', async () => {
    const world = await openTestWorld();
    const { oscar } = world;
    await oscar.says('ct stop 120');
    await oscar.seesRequest();
    const { id } = await world.request();
    const ref = `${id}.approve.${(await world.request()).fingerprint.slice(0, 8)}`;
    const said: string[] = [];
    await world.bot.receiver.click({
      delivery: 'another-name',
      actor: { platform: 'slack', id: 'U000OSCAR', name: 'alice' },
      place: { platform: 'slack', channel: 'C000OPS' },
      ref,
      reply: async (card) => {
        said.push(...(card.lines ?? []).map(cardTextAsString));
        return undefined;
      },
    });
    expect(said.join('\n')).toContain(OWN);
    expect((await world.request()).votes).toEqual([]);
  });
});

describe('how many must agree', () => {
  test('team: routine work needs only the confirmation of who asked', async () => {
    const world = await openTestWorld({ config: { policy: { preset: 'team' } } });
    const { oscar, nina } = world;
    await oscar.says('ct start matomo');
    await oscar.reads('start CT 115 matomo', 'oscar, who must confirm');
    await nina.clicks('Run it');
    await nina.reads('Only the person who asked can confirm');
    expect(world.simulator.effects.count('start', 115)).toBe(0);
    await oscar.clicks('Run it');
    await nina.reads('CT 115 matomo runs on ovh3', 'confirmed by oscar');
    await world.settled();
    expect(world.simulator.effects.count('start', 115)).toBe(1);
  });

  test('two others where a rule says so, and the card counts them', async () => {
    const world = await openTestWorld({ config: { policy: TWO_OTHERS } });
    const { alice, oscar, nina } = world;
    await alice.says('ct destroy 115');
    await alice.reads(
      'DESTROY CT 115 matomo',
      'This needs 2 approvals, which oscar or nina can give',
      'alice must also confirm by typing 115',
    );
    await oscar.clicks('Approve');
    await nina.reads('oscar approved', 'This needs 1 more approval');
    await alice.confirms('115');
    await nina.reads('alice confirmed', 'This needs 1 more approval');
    expect((await world.request()).state).toBe('waiting');
    expect(world.writes()).toEqual([]);
    await nina.clicks('Approve');
    await alice.reads('CT 115 matomo is destroyed', 'approved by oscar, nina');
    await world.settled();
    expect(world.guest(115)).toBeUndefined();
    expect(world.simulator.effects.count('destroy', 115)).toBe(1);
  });

  test('solo: one admin types the number into a form', async () => {
    const world = await openTestWorld({ config: { policy: { preset: 'solo' } } });
    const { alice } = world;
    await alice.says('ct stop 120');
    await alice.reads('alice, who must confirm by typing 120');
    expect(await alice.fills('Run it…', { typed: '121' })).toEqual({ 'field-typed': 'This is not 120' });
    expect(world.simulator.effects.count('stop', 120)).toBe(0);
    await alice.types('Run it…', '120');
    await alice.reads('CT 120 staging is stopped on ovh4', 'confirmed by alice');
    await world.settled();
    expect(world.simulator.effects.count('stop', 120)).toBe(1);
  });

  test('solo: a click creates a container with its SSH access', async () => {
    const world = await openTestWorld({ ssh: true, config: { policy: { preset: 'solo' } } });
    const { alice } = world;
    await alice.says('ct create fresh ovh1 person:@alice');
    await alice.reads('fresh', 'who must confirm before');
    await alice.clicks('Run it');
    await world.becomes('done', 'ct create');
  });

  test('solo: nobody else can type it', async () => {
    const world = await openTestWorld({ config: { policy: { preset: 'solo' } } });
    const { alice, oscar } = world;
    await alice.says('ct stop 120');
    await oscar.clicks('Run it…');
    await oscar.reads('Only the person who asked can confirm');
    expect(world.writes()).toEqual([]);
  });
});

describe('who may not', () => {
  test('a viewer’s click is refused, privately', async () => {
    const world = await openTestWorld();
    const { oscar, vera } = world;
    await oscar.says('ct stop 120');
    await vera.clicks('Approve');
    await vera.reads('approve', 'NOT ALLOWED', 'Next: ask an operator (alice or nina) to approve it');
    expect(oscar.sees().join('\n')).not.toContain('NOT ALLOWED');
    expect((await world.request()).votes).toEqual([]);
    await vera.says('ct destroy 115');
    await vera.reads('ct destroy NOT ALLOWED', 'ask an admin (alice)');
    await vera.clicks('Cancel request');
    await vera.reads('withdraw', 'NOT ALLOWED');
    await vera.clicks('Deny');
    await vera.reads('deny', 'NOT ALLOWED');
    expect((await world.request()).state).toBe('waiting');
  });

  test('a stranger sees no more than a refusal, whatever is pressed or typed', async () => {
    const world = await openTestWorld();
    const { oscar, mallory } = world;
    await oscar.says('ct stop 120');
    await mallory.clicks('Approve');
    await mallory.reads('approve', 'NOT ALLOWED');
    await mallory.clicks('Cancel request');
    await mallory.reads('withdraw', 'NOT ALLOWED');
    await mallory.says('ct list');
    await mallory.reads('ct list NOT ALLOWED');
    await mallory.says('ct stop 120');
    await mallory.reads('ct stop NOT ALLOWED');
    expect((await world.store.requests({})).length).toBe(1);
    expect(mallory.sees().filter((text) => text.includes('nutrition'))).toEqual([]);
    expect(oscar.sees().join('\n')).not.toContain('NOT ALLOWED');
  });

  test('a viewer may not ask for a change, and the refusal is in the audit', async () => {
    const world = await openTestWorld();
    const { vera } = world;
    await vera.says('ct start matomo');
    await vera.reads('ct start NOT ALLOWED');
    expect(await world.store.requests({})).toEqual([]);
    const audit = await world.store.auditFrom(0, 100);
    expect(audit.map(({ kind, who }) => ({ kind, who }))).toEqual([{ kind: 'refused', who: 'vera' }]);
  });
});

describe('clicks that come more than once', () => {
  test('two people at once: both are counted, it runs once', async () => {
    const world = await openTestWorld({ config: { policy: TWO_OTHERS } });
    const { alice, oscar, nina } = world;
    await alice.says('ct destroy 115');
    await alice.confirms('115');
    await alice.reads('This needs 2 approvals');
    await Promise.all([oscar.clicks('Approve'), nina.clicks('Approve')]);
    await alice.reads('CT 115 matomo is destroyed');
    await world.settled();
    expect((await approvers(world)).sort()).toEqual(['nina', 'oscar']);
    expect(world.simulator.effects.count('destroy', 115)).toBe(1);
    expect(world.writes()).toHaveLength(1);
  });

  test('two people at once where one is enough: it runs once, and the other is told', async () => {
    const world = await openTestWorld();
    const { oscar, nina, alice } = world;
    await oscar.says('ct stop 120');
    await oscar.seesRequest();
    await Promise.all([alice.clicks('Approve'), nina.clicks('Approve')]);
    await oscar.reads('CT 120 staging is stopped');
    await world.settled();
    expect(world.simulator.effects.count('stop', 120)).toBe(1);
    expect(world.writes()).toHaveLength(1);
    const audit = await world.store.auditOf((await world.request()).id);
    expect(audit.filter(({ kind }) => kind === 'approved')).toHaveLength(1);
  });

  test('the same person twice counts once', async () => {
    const world = await openTestWorld({ config: { policy: TWO_OTHERS } });
    const { alice, oscar } = world;
    await alice.says('ct destroy 115');
    await alice.confirms('115');
    await alice.reads('This needs 2 approvals');
    const screen = oscar.screen('This needs 2 approvals');
    await Promise.all([oscar.clicks('Approve', screen), oscar.clicks('Approve', screen)]);
    await oscar.reads('Already counted: your approve');
    await alice.reads('This needs 1 more approval');
    expect(await approvers(world)).toEqual(['oscar']);
    expect(world.writes()).toEqual([]);
  });

  test('the same delivery twice is one click', async () => {
    const world = await openTestWorld({ config: { policy: TWO_OTHERS } });
    const { alice, oscar } = world;
    await alice.says('ct destroy 115');
    await alice.confirms('115');
    await alice.reads('This needs 2 approvals');
    const exchange = world.slack.user('U000OSCAR').clicks(oscar.screen('This needs 2 approvals'), 'Approve');
    await exchange.acked();
    await world.slack.again(exchange.pending).done;
    await alice.reads('1 more approval');
    await oscar.says('whoami');
    await oscar.reads('oscar');
    expect(await approvers(world)).toEqual(['oscar']);
    expect(oscar.sees().filter((text) => text.includes('Already counted'))).toEqual([]);
  });
});

describe('saying no', () => {
  test('deny ends it for everybody and names who', async () => {
    const world = await openTestWorld();
    const { oscar, nina, alice } = world;
    await oscar.says('ct stop 120');
    await oscar.seesRequest();
    const old = alice.screen('can approve until');
    await nina.denies('an import runs\nuntil 15:00');
    await oscar.reads(
      'DENIED by nina: stop CT 120 staging on ovh4',
      '"an import runs until 15:00"',
      'Nothing was changed',
    );
    await alice.clicks('Approve', old);
    await alice.reads('Not counted: the request is denied', 'Denied by nina');
    await world.settled();
    expect(world.writes()).toEqual([]);
    expect((await world.request()).state).toBe('denied');
  });

  test('who asked is called below the card, and reads why', async () => {
    const world = await openTestWorld();
    const { oscar, nina } = world;
    await oscar.says('ct stop 120');
    await nina.denies('ask again after 15:00');
    const told = await world.slack.waitFor(() => {
      const [card] = world.slack.messages(OPS).filter((one) => one.text.includes('DENIED'));
      const below = card && world.slack.messages(OPS, { threadTs: card.ts });
      return below?.find((one) => one.ts !== card?.ts && world.slack.visibleText(one).includes('DENIED by nina'));
    });
    expect(world.slack.visibleText(told)).toContain('"ask again after 15:00"');
    expect(world.slack.liveMarkup(told).mentions).toEqual(['@U000OSCAR']);
  });

  test('where a policy asks for a reason, nobody denies without one', async () => {
    const directory = site({
      'site.cedar':
        '@id("site.why") forbid (principal, action == Action::"deny", resource) when { context.reason == "" };',
    });
    const world = await openTestWorld({ config: { policy: { directory } } });
    const { oscar, nina } = world;
    await oscar.says('ct stop 120');
    await oscar.seesRequest();
    const { id } = await world.request();
    await nina.says(`deny ${id}`);
    await nina.reads('deny was not run: it needs a reason', 'A policy requires a reason for this command');
    expect((await world.request()).state).toBe('waiting');
    await nina.denies('the backup still runs');
    await oscar.reads('DENIED by nina', '"the backup still runs"');
  });

  test('withdraw by who asked ends it, and frees what it reserved', async () => {
    const world = await openTestWorld();
    const { oscar } = world;
    await oscar.says('ct create hostname:fresh node:ovh1');
    await oscar.reads('fresh', 'Approve');
    expect((await world.store.reserved('off')).size).toBeGreaterThan(0);
    await oscar.clicks('Cancel request');
    await oscar.reads('Cancelled by oscar');
    expect((await world.store.reserved('off')).size).toBe(0);
    await oscar.says('ct create hostname:fresh node:ovh1');
    await oscar.seesRequest('fresh');
  });

  test('in read-only mode nothing can be asked or approved, but denied and withdrawn', async () => {
    const world = await openTestWorld({ config: { readonly: true } });
    const { oscar } = world;
    await oscar.says('ct stop 120');
    await oscar.reads('ct stop NOT POSSIBLE here', 'readonly: true');
    expect(await world.store.requests({})).toEqual([]);
    await oscar.says('ct list');
    await oscar.reads('120', 'staging');
  });

  test('what nobody decides within the hour expires, and its buttons do nothing', async () => {
    const world = await openTestWorld();
    const { oscar, alice } = world;
    await oscar.says('ct stop 120');
    await oscar.seesRequest();
    const old = alice.screen('can approve until');
    world.clock.passes(59 * 60_000);
    await world.bot.requests.expire();
    expect((await world.request()).state).toBe('waiting');
    world.clock.passes(61_000);
    await oscar.reads('Expired: stop CT 120 staging on ovh4', 'Nobody decided in time');
    await alice.clicks('Approve', old);
    await alice.reads('Not counted: the request is expired');
    await world.settled();
    expect(world.writes()).toEqual([]);
  });
});

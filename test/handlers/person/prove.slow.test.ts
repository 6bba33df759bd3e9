import { createHash, generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { beforeEach, describe, expect, test } from 'vitest';
import type { Actor } from '../../../src/core/chat/chat.ts';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { Failed } from '../../../src/core/failure.ts';
import type { Person } from '../../../src/core/people/person.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { GITHUB_LINK_RECORDS } from '../../../src/core/store/kept-records.ts';
import { OPS, PEOPLE, type World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { ed25519, fingerprint, lineOf, str } from '../../support/platforms/github-keys.ts';
import { openGrantsWorld } from '../ssh/access-world.ts';

/** A proof of the requester's instead of somebody's approval; whether a signature is sound is not asked here. */
describe('a proof', () => {
  let world: World;
  beforeEach(async () => {
    world = await openTestWorld({ simulator: { speed: 0 } });
  });

  const command = { name: 'person add', action: 'person.add', risk: 'disruptive', version: 1 } as ChangeCommand;
  const plan = (person: string): Plan => ({
    command: 'person add',
    version: 1,
    cluster: 'off',
    target: { kind: 'person', id: person, name: person },
    title: `Link ${person} to GitHub`,
    intent: { login: person, user: person, keys: [] },
    guards: [],
    observations: [],
    risks: [],
    steps: [],
    reserves: [],
    locks: [],
  });
  const oscar: Person = { id: 'oscar', name: 'oscar', roles: ['operator', 'viewer'], accounts: {} };
  const nina: Person = { ...oscar, id: 'nina', name: 'nina' };
  const actor = (id: string): Actor => ({ platform: 'slack', id, name: 'x' });
  const as = { oscar: actor(PEOPLE.oscar.slack), nina: actor(PEOPLE.nina.slack) };

  async function asks(about: string): Promise<string> {
    const place = { platform: 'slack', channel: OPS } as const;
    const { request } = await world.bot.requests.submit(command, {}, plan(about), {
      person: oscar,
      actor: as.oscar,
      place,
    });
    return request!.id;
  }

  const proves = (id: string, person = oscar, by = as.oscar) =>
    world.bot.requests.prove(id, person, { actor: by, place: { platform: 'slack', channel: OPS } }).then(
      () => 'counted',
      (error: unknown) => (error instanceof Failed ? `${error.failure.what}\n${error.why}` : String(error)),
    );
  const kinds = async (id: string) => (await world.store.auditOf(id)).map(({ kind }) => kind);

  test('the card tells both ways, and the proof alone approves', async () => {
    const id = await asks('oscar');
    await world.nina.reads('. alice or nina can approve until', 'oscar can prove by a signature');
    expect(await proves(id)).toBe('counted');
    const { votes } = (await world.store.request(id))!;
    expect(votes).toMatchObject([{ person: 'oscar', kind: 'proof', typed: false }]);
    expect(await kinds(id)).toEqual(expect.arrayContaining(['vote', 'approved']));
    expect(await proves(id)).toMatch(/request \w+ is (approved|running|done|failed)|One proof per person/);
  });

  test('an approval does as well, and then it is too late for a proof', async () => {
    const id = await asks('oscar');
    await world.nina.clicks('Approve');
    await world.slack.waitFor(async () => (await kinds(id)).includes('approved'));
    expect(await proves(id)).toMatch(/request \w+ is (approved|running|done|failed)/);
  });

  test('nobody proves for somebody else, and nothing is proved about anybody else', async () => {
    const own = await asks('oscar');
    expect(await proves(own, nina, as.nina)).toContain('only oscar can prove it');
    const others = await asks('nina');
    await world.nina.seesRequest('link nina to GitHub');
    expect(world.nina.sees().find((text) => text.includes('link nina'))).not.toContain('by a signature');
    expect(await proves(others)).toContain('something else');
    expect(await proves('00000000')).toContain('there is no request 00000000');
    for (const id of [own, others]) expect((await world.store.request(id))?.votes).toEqual([]);
  });

  test('after the hour it counts no more', async () => {
    const id = await asks('oscar');
    world.clock.passes(3_600_001);
    expect(await proves(id)).toContain('the request is expired');
    expect((await world.store.request(id))?.votes).toEqual([]);
  });
});

const pair = generateKeyPairSync('ed25519');
const raw = (key: KeyObject) => Buffer.from(key.export({ format: 'jwk' })['x'] as string, 'base64url');
const blob = Buffer.concat([str('ssh-ed25519'), str(raw(pair.publicKey))]);
/** As ssh-keygen -Y sign does it; test/adapters/github/signature.slow.test.ts holds that against the real one. */
function signed(text: string, namespace = 'bascule'): string {
  const digest = createHash('sha512').update(text).digest();
  const body = Buffer.concat([Buffer.from('SSHSIG'), str(namespace), str(''), str('sha512'), str(digest)]);
  const signature = Buffer.concat([str('ssh-ed25519'), str(sign(null, body, pair.privateKey))]);
  const all = Buffer.concat([
    Buffer.from('SSHSIG\0\0\0\x01', 'latin1'),
    ...[blob, namespace, '', 'sha512', signature].map(str),
  ]);
  return `-----BEGIN SSH SIGNATURE----- ${all.toString('base64').replaceAll(/.{70}/g, '$& ')} -----END SSH SIGNATURE-----`;
}

test('a link is made by the person’s own proof: the very sentence of that request, by a key of that login', async () => {
  const { world, book } = await openGrantsWorld();
  world.github.change('nina-hub', lineOf('ssh-ed25519', blob));
  await world.nina.says('person add person:@nina github:nina-hub');
  const card = await world.nina.reads(
    'link nina to nina-hub on GitHub',
    'nina can prove by a signature',
    'ssh-keygen -Y sign -n bascule',
  );
  const { id, fingerprint: plan } = await world.request('person add');
  const sentence = `I am nina and the GitHub account nina-hub is mine: request ${id}, plan ${plan}`;
  expect(card).toContain(`echo -n '${sentence}'`);
  expect(card).toContain(`person prove id:${id}`);
  for (const wrong of [signed(`${sentence}.`), signed(sentence, 'git'), 'no signature at all'])
    await world.nina.says(`person prove id:${id} signature:"${wrong}"`);
  await world.nina.reads('The proof was NOT accepted', 'not a valid signature');
  await world.oscar.says(`person prove id:${id} signature:"${signed(sentence)}"`);
  await world.settled();
  expect((await world.request('person add')).state).toBe('waiting');
  await world.nina.says(`person prove id:${id} signature:"${signed(sentence)}"`);
  await world.becomes('done', 'person add');
  await world.nina.reads('Proved: nina-hub is yours', fingerprint(lineOf('ssh-ed25519', blob)));
  expect(await book(GITHUB_LINK_RECORDS)).toMatchObject([{ person: 'nina', login: 'nina-hub' }]);
  await world.oscar.says('person list');
  await world.oscar.reads('nina', 'nina-hub', 'chat', 'config');
});

test('a link does not count when the key is no key of that login any more, or GitHub cannot say', async () => {
  const { world } = await openGrantsWorld();
  world.github.change('nina-hub', lineOf('ssh-ed25519', blob));
  await world.nina.says('person add person:@nina github:nina-hub');
  await world.nina.reads('link nina to nina-hub');
  const { id, fingerprint: plan } = await world.request('person add');
  const signature = signed(`I am nina and the GitHub account nina-hub is mine: request ${id}, plan ${plan}`);
  world.github.down.add('api').add('web');
  await world.nina.says(`person prove id:${id} signature:"${signature}"`);
  await world.nina.reads('GitHub must confirm the keys of nina-hub first');
  world.github.down.clear();
  world.github.change('nina-hub', ed25519('stolen-laptop-replaced'));
  await world.nina.says(`person prove id:${id} signature:"${signature}"`);
  await world.nina.reads('is not one of the accepted keys of nina-hub');
  expect((await world.request('person add')).state).toBe('waiting');
});

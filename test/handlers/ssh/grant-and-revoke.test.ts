import { createHash, generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { GITHUB_LINK_RECORDS, GRANT_RECORDS, QUEUED_GRANT_RECORDS } from '../../../src/core/store/kept-records.ts';
import { openWorld, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { ed25519, fingerprint, lineOf, str } from '../../support/platforms/github-keys.ts';

/** People let in, kept in, shown and put out, with real files behind the simulator's sshd. */
let world: World;
afterEach(() => world?.close());

async function open(options: WorldOptions = {}): Promise<World> {
  world = await openWorld({ ssh: true, ...options, simulator: { speed: 0, ...options.simulator } });
  return world;
}

const inside = (vmid: number, path: string): string => join(world.simulator.files(vmid), path);
const keysOf = (vmid: number, user = 'alice-hub'): string =>
  readFileSync(inside(vmid, `home/${user}/.ssh/authorized_keys`), 'utf8');
const passwd = (vmid: number): string => readFileSync(inside(vmid, 'etc/passwd'), 'utf8');
const wayIn = (): string => [...world.simulator.nodeProgram('ovh1').jumpKeys.values()].join('\n');
const book = async (shelf = GRANT_RECORDS) => (await world.store.keptRecords(shelf)).map(({ value }) => value);
const stampOf = (at: number): string => new Date(at).toISOString().replaceAll(/[-:TZ]|\.\d{3}/g, '');

/** Oscar asks, Nina approves. */
async function approved(command: string, card: string): Promise<Awaited<ReturnType<World['request']>>> {
  await world.oscar.says(command);
  await world.nina.clicks('Approve', card);
  const request = await world.becomes('done', command.split(' ').slice(0, 2).join(' '));
  await world.settled();
  return request;
}
const letIn = (more = '') => approved(`ssh grant person:@alice vmid:103 ${more}`, 'give SSH access: alice');

describe('a grant', () => {
  test('is in the container, on the jump node and in the book, with the end that sshd keeps; then longer; then over', async () => {
    await open();
    await world.oscar.says('ssh grant person:@alice vmid:103 for:2h sudo:yes');
    await world.oscar.seesRequest(
      'give SSH access: alice to CT 103',
      fingerprint(ed25519('alice')),
      'alice-hub, with sudo',
    );
    expect(passwd(103)).not.toContain('alice-hub');
    await world.nina.clicks('Approve');
    const { id, approvedAt } = await world.becomes('done', 'ssh grant');
    const end = (hours: number, from = approvedAt!) => stampOf(from + hours * 3_600_000);
    expect(keysOf(103)).toBe(`expiry-time="${end(2)}Z" ${ed25519('alice')} bascule:${id}\n`);
    expect(wayIn()).toContain(`expiry-time="${end(2)}Z" ${ed25519('alice')} bascule:${id}:103:alice-hub`);
    expect(existsSync(inside(103, 'etc/sudoers.d/bascule-alice-hub'))).toBe(true);
    expect(await book()).toMatchObject([{ id, person: 'alice', vmid: 103, sudo: true }]);
    const card = await world.oscar.reads('SSH access granted: alice to CT 103', 'The access ends ');
    expect(card).toContain('ssh -J bascule-jump@gate.example.org');
    expect(card).toContain('ProxyJump bascule-jump@gate.example.org');

    await world.oscar.says('ssh who 103');
    await world.oscar.reads(
      '1 account may log in',
      'alice-hub: alice (github alice-hub), with sudo',
      fingerprint(ed25519('alice')),
    );
    await world.vera.says('ssh who 103');
    await world.vera.seesRefusalOf('ssh who');

    const longer = await approved('ssh extend person:@alice vmid:103 for:1d', 'for 1 d');
    expect(keysOf(103)).toBe(`expiry-time="${end(24, longer.approvedAt)}Z" ${ed25519('alice')} bascule:${id}\n`);
    expect(wayIn().match(/expiry-time/g)).toHaveLength(1);

    await world.oscar.says('ssh revoke person:@alice vmid:103');
    await world.nina.clicks('Approve', 'remove SSH access: alice');
    await world.becomes('done', 'ssh revoke');
    expect(passwd(103)).not.toContain('alice-hub');
    expect(wayIn()).not.toContain('alice');
    expect(await book()).toEqual([]);
  });

  test('lets in where sshd is too old to read an end in UTC, and is refused where it knows no end at all', async () => {
    await open();
    const sshd = (version: string) =>
      writeFileSync(inside(103, 'usr/sbin/sshd'), `OpenSSH_${version}, OpenSSL 1.1.1w\n`);
    writeFileSync(inside(103, 'etc/timezone'), 'Asia/Tokyo\n');
    sshd('7.6p1 Ubuntu-4ubuntu0.7');
    await world.oscar.says('ssh grant person:@alice vmid:103 for:2h');
    await world.oscar.reads('older than OpenSSH 7.7, so no key in it would expire by itself', 'update openssh-server');
    sshd('8.4p1 Debian-5+deb11u3');
    const { approvedAt } = await letIn('for:2h');
    expect(keysOf(103)).toMatch(`expiry-time="${stampOf(approvedAt! + (2 + 9) * 3_600_000)}" ssh-`);
    await world.oscar.says('ssh who 103');
    expect(await world.oscar.reads('1 account may log in', 'alice-hub')).not.toContain('something else was granted');
    await world.runs('access-reconcile');
    expect(world.oscar.sees().join('\n')).not.toContain('NOT as granted');
  });

  test('is ended by oneself with a click, and by nobody else alone', async () => {
    await open();
    await approved('ssh grant person:@oscar vmid:103', 'give SSH access: oscar');
    await world.alice.says('ssh revoke person:@oscar');
    await world.alice.seesRequest('alice is removing the access of oscar');
    await world.alice.clicks('Approve', 'remove SSH access: oscar');
    await world.alice.reads('You asked for this yourself');
    expect(await book()).toHaveLength(1);
    await world.oscar.says('ssh revoke person:@oscar');
    await world.oscar.runsIt('remove SSH access: oscar');
    await world.becomes('done', 'ssh revoke');
    expect(await book()).toEqual([]);
  });

  test('cannot be approved by who asked, admin or not, and nobody else’s click lets anybody in', async () => {
    await open();
    await world.alice.says('ssh grant person:@alice vmid:103');
    await world.alice.reads('give SSH access: alice');
    await world.alice.clicks('Approve');
    await world.alice.reads('You asked for this yourself');
    await world.vera.clicks('Approve');
    await world.settled();
    expect((await world.request()).state).toBe('waiting');
    expect(passwd(103)).not.toContain('alice-hub');
  });

  test('for a stopped container waits, is carried out with what was approved, and its end waits too', async () => {
    await open();
    const asked = await approved('ssh grant person:@alice vmid:115 stopped:wait', 'once it runs');
    expect(passwd(115)).not.toContain('alice-hub');
    // What GitHub shows by then was not approved.
    world.github.change('alice-hub', ed25519('alice'), ed25519('another'));
    await world.runs('queued-grants');
    expect(await book()).toEqual([]);
    world.guest(115)!.running = true;
    await world.runs('queued-grants');
    expect(await world.becomes('done', 'ssh grant')).toMatchObject({ requester: 'automation:queued-grants' });
    const end = stampOf(asked.approvedAt! + 8 * 3_600_000);
    expect(keysOf(115)).toBe(`expiry-time="${end}Z" ${ed25519('alice')} bascule:${asked.id}\n`);
    expect(await book(QUEUED_GRANT_RECORDS)).toEqual([]);

    world.guest(115)!.running = false;
    await world.oscar.says('ssh revoke person:@alice');
    await world.oscar.reads('it is stopped. Jump host access ends now');
    await world.nina.clicks('Approve', 'remove SSH access: alice');
    await world.becomes('done', 'ssh revoke');
    expect(wayIn()).not.toContain('alice');
    expect(keysOf(115)).toContain(ed25519('alice'));
    world.guest(115)!.running = true;
    await world.runs('queued-grants');
    expect(await world.becomes('done', 'ssh revoke')).toMatchObject({ requester: 'automation:queued-grants' });
    expect(passwd(115)).not.toContain('alice-hub');
    expect([...(await book()), ...(await book(QUEUED_GRANT_RECORDS))]).toEqual([]);
  });

  test('whose connection is lost in the middle is found out about, and ends done once, or undone', async () => {
    await open();
    world.simulator.onSsh({ verb: 'ct.keys.set', mode: 'run' }, { kind: 'lose-answer' });
    const { id } = await letIn();
    expect(
      keysOf(103)
        .split('\n')
        .filter((line) => line.includes(id)),
    ).toHaveLength(1);

    world.simulator.onSsh(
      { verb: 'jump.keys.set', mode: 'run' },
      {
        kind: 'fail',
        failure: { kind: 'unavailable', what: 'nothing was done', why: 'the disk is full', next: 'clear it' },
      },
    );
    await world.oscar.says('ssh grant person:@oscar vmid:104');
    await world.nina.clicks('Approve', 'give SSH access: oscar');
    await world.becomes('failed', 'ssh grant');
    await world.settled();
    await world.oscar.reads('failed', 'the disk is full');
    expect(passwd(104)).not.toContain('oscar-hub');
    expect(await book()).toMatchObject([{ person: 'alice' }]);
  });

  test('leaves lines of others alone, says that they are there, and shows them', async () => {
    await open();
    await letIn();
    const foreign = `${ed25519('olga')} olga@home`;
    writeFileSync(inside(103, 'home/alice-hub/.ssh/authorized_keys'), `${foreign}\n${keysOf(103)}`);
    await world.oscar.says('ssh who 103');
    await world.oscar.reads(`! ${fingerprint(ed25519('olga'))} ed25519 (olga@home): added by hand, no end`);
    await world.oscar.says('ssh revoke person:@alice vmid:103');
    await world.oscar.reads('1 other key of alice-hub in CT 103 stays');
    await world.nina.clicks('Approve', 'remove SSH access: alice');
    await world.becomes('done', 'ssh revoke');
    expect(keysOf(103)).toBe(`${foreign}\n`);
  });
});

describe('a link', () => {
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

  test('is made by the person’s own proof: the very sentence of that request, by a key of that login', async () => {
    await open();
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

  test('does not count when the key is no key of that login any more, or GitHub cannot say', async () => {
    await open();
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

  test('comes with the first access: one request, one approval', async () => {
    await open();
    await world.oscar.says('ssh grant person:@nina vmid:103');
    await world.oscar.reads('nina is not linked to a GitHub login', '[Fill in…]');
    expect(await world.oscar.fills('Fill in…', { github: 'nobody-hub' })).toEqual({
      'field-github': expect.stringContaining('nobody-hub'),
    });
    expect(await world.oscar.fills('Fill in…', { github: 'https://github.com/nina-hub' })).toEqual({});
    await world.alice.seesRequest(
      'give SSH access: nina to CT 103',
      'and link them to nina-hub on GitHub',
      'Call nina to check that the GitHub account nina-hub is theirs',
    );
    expect(await book(GITHUB_LINK_RECORDS)).toEqual([]);
    await world.alice.clicks('Approve');
    await world.oscar.reads('SSH access granted: nina to CT 103', 'nina is linked to nina-hub on GitHub now');
    await world.becomes('done', 'ssh grant');
    expect(keysOf(103, 'nina-hub')).toContain(ed25519('nina'));
    expect(await book(GITHUB_LINK_RECORDS)).toMatchObject([{ person: 'nina', login: 'nina-hub' }]);
  });

  test('within a grant is judged like one by itself', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'rules-'));
    const rule = 'forbid (principal, action == Action::"person.add", resource) unless { principal in Role::"admin" };';
    writeFileSync(join(directory, 'site.cedar'), `@id("site.links") @says("Only admins link people.") ${rule}`);
    await open({ config: { policy: { directory } } });
    await world.oscar.says('ssh grant person:@nina vmid:103 github:nina-hub');
    await world.oscar.seesRefusalOf('ssh grant', 'Only admins link people.');
    await world.oscar.says('ssh grant person:@alice vmid:103');
    await world.oscar.seesRequest('give SSH access: alice to CT 103');
    rmSync(directory, { recursive: true });
  });

  test('of a leaver goes with everything they had, as one plan', async () => {
    await open();
    await approved('person add person:@vera github:vera-hub', 'link vera');
    await approved('ssh grant person:@vera vmid:103', 'give SSH access: vera');
    await approved('ssh grant person:@vera vmid:104', 'give SSH access: vera');
    expect(wayIn().match(/permitopen/g)).not.toBeNull();
    await approved('person remove person:@vera', 'remove all access: vera, 2 containers and the GitHub link');
    for (const vmid of [103, 104]) expect(passwd(vmid)).not.toContain('vera-hub');
    expect(wayIn()).not.toContain('vera');
    expect([...(await book()), ...(await book(GITHUB_LINK_RECORDS))]).toEqual([]);
    await world.oscar.reads('All access removed', 'vera can do nothing in Bascule');
    await world.oscar.says('ssh grant person:@vera vmid:103');
    await world.oscar.reads('vera is not linked to a GitHub login', 'ssh grant person:vera vmid:103 github:…');
  });
});

test('who leaves and is an operator by a group is locked out, and the card says so', async () => {
  await open({ config: { roles: { operator: { slackGroups: ['S000OPS'] } } } });
  world.slack.group('S000OPS', ['U0MALLORY']);
  await approved('person add person:slack:U0MALLORY github:mallory-hub', 'link mallory');
  await approved('person remove person:slack:U0MALLORY', 'remove all access: mallory');
  await world.oscar.reads('All access removed', 'mallory can do nothing in Bascule');
});

test('another host key stops all work on that node and raises the alarm once, where alerts go', async () => {
  const { simulator, oscar, alice } = await open();
  const { node } = world.guest(103)!;
  simulator.sshd(node).changeHostKey();
  simulator.sshd(node).cut();
  await oscar.says('ssh grant person:@alice vmid:103');
  await oscar.reads('another host key than the config expects');
  await alice.reads(`SSH host key CHANGED: ${node}`, 'Nothing is sent to it until this is checked', 'ssh-keygen -lf');
  await oscar.says('ssh grant person:@alice vmid:103 for:2h');
  await world.settled();
  expect(alice.sees().filter((text) => text.includes('host key CHANGED'))).toHaveLength(1);
  expect(simulator.sshCalls.filter((call) => call.node === node)).toEqual([]);
});

import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseConfig, readConfig } from '../../../src/config/read.ts';
import type { Config } from '../../../src/config/schema.ts';
import { Failed, plainFailure } from '../../../src/core/failure.ts';

const SECRET = 'xoxb-the-marked-secret';
const env = { SLACK: SECRET, APP: 'xapp-marked-secret', PVE: 'bot@pve!b=marked-secret', SHORT: 'a' };
const FILE = '/etc/bascule/bascule.yaml';

const slack = ['slack:', '  botToken: ${env:SLACK}', '  appToken: ${env:APP}'];
const cluster = ['clusters:', '  home:', '    urls: [https://pve.example:8006]', '    token: ${env:PVE}'];
const text = (...lines: readonly string[]) => `${lines.join('\n')}\n`;
const parse = (source: string): Config => parseConfig(source, FILE, env);

const folder = mkdtempSync(join(tmpdir(), 'bascule-config-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** What is wrong, one line each; anything but a Failed is a bug. */
function wrong(...lines: readonly string[]): string[] {
  try {
    parse(text(...lines));
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    expect(error.failure.kind).toBe('bad-input');
    expect(inspect(error, { depth: 9 })).not.toContain('marked-secret');
    return error.why.split('\n').map((line) => line.replace(`${FILE}:`, ''));
  }
  throw new Error('the config was taken');
}

describe('a config that is right', () => {
  test('a first one is short, and everything else has a default', () => {
    const config = parse(text(...slack, ...cluster));
    expect(config).toMatchObject({
      slack: { command: '/pve', apiUrl: 'https://slack.com/api/' },
      people: {},
      everyone: 'none',
      policy: { preset: 'team' },
      readonly: false,
      store: { file: '/etc/bascule/var/bascule.sqlite' },
      log: 'info',
    });
    expect(config.clusters['home']).toMatchObject({ zone: 'UTC', channels: [], sites: {} });
    expect(config.clusters['home']?.house.ct).toMatchObject({
      address: '10.1.0.{vmid}/24',
      swap: 256,
      unprivileged: true,
      onboot: true,
      protection: true,
      replicateTo: [],
      replicateSchedule: '*/5',
    });
  });

  test('secrets come from the environment and from files beside the config', () => {
    writeFileSync(join(folder, 'token'), '  from@pve!file=1\n');
    const file = join(folder, 'bascule.yaml');
    writeFileSync(file, text(...slack, 'clusters:', '  a:', '    urls: [https://a]', '    token: ${file:token}'));
    const config = readConfig(file, { ...env, SLACK: `${SECRET}\r` });
    expect(config.slack?.botToken).toBe(SECRET);
    expect(config.clusters['a']?.token).toBe('from@pve!file=1');
  });

  test('at a terminal only those secrets must be at hand that are used there', () => {
    const shell = ['    shell: { key: "${file:/run/credentials/nowhere}", nodes: {} }'];
    const watch = ['    watch: { hookSecret: "${env:HOOK}" }'];
    const url = 'store: { url: "${env:DB}" }';
    const lines = text(...slack, ...cluster, ...shell, ...watch, url);
    const why = (needed: 'all' | 'of the store' | 'none', DB?: string) => {
      try {
        const { store } = parseConfig(lines, FILE, DB ? { DB } : {}, needed);
        return 'url' in store ? store.url : 'no store';
      } catch (error) {
        return (error as Failed).why.replaceAll(`${FILE}:`, '').split('\n');
      }
    };
    expect(why('none')).toBe('no store');
    expect(why('of the store')).toEqual(['10:15: the environment has no DB']);
    expect(why('of the store', 'postgres://localhost/x')).toBe('postgres://localhost/x');
    expect(why('all', 'postgres://localhost/x')).toHaveLength(5);
  });

  test('what a secret holds is not read again', () => {
    const config = parseConfig(text(...slack, ...cluster), FILE, { ...env, PVE: '${file:/etc/passwd}${env:SLACK}' });
    expect(config.clusters['home']?.token).toBe('${file:/etc/passwd}${env:SLACK}');
  });

  test('paths are relative to the file', () => {
    const config = parse(text(...cluster, '    ca: pve-root-ca.pem', 'policy: {directory: policies}'));
    expect(config.clusters['home']?.ca).toBe('/etc/bascule/pve-root-ca.pem');
    expect(config.policy.directory).toBe('/etc/bascule/policies');
    expect(parse(text(...cluster, 'store: {file: /var/x}')).store).toEqual({ file: '/var/x' });
  });

  test('house rules can be written once and meant twice', () => {
    const config = parse(
      text(
        'clusters:',
        '  a: {urls: [https://a], token: x, house: &rules {ct: {memory: 2048}}}',
        '  b: {urls: [https://b], token: x, house: *rules}',
      ),
    );
    expect(config.clusters['b']?.house.ct.memory).toBe(2048);
  });
});

describe('a config that is wrong says where and what was meant', () => {
  const noFingerprint =
    '5:20: clusters.home.fingerprints.0: must be a SHA-256 fingerprint: 32 pairs such as AA:BB:…, without what stands before them';
  const badAlerts = [
    ...slack,
    'clusters:',
    '  a:',
    '    urls: [https://a]',
    '    token: x',
    '    alerts: [{slack: C1, severity: bad}, {slak: C1}]',
  ];
  const alertMistakes = [
    '8:26: clusters.a.alerts.0.severity: must be one of notice, warning, error, critical',
    '8:42: clusters.a.alerts.1.slack: is missing',
    '8:43: unknown key slak, did you mean slack?',
  ];
  const tooSmall = [...cluster, 'requestHours: 0', 'pbs: {}', 'people: {a: {roles: [""]}}'];
  const unknownRoles = ['clusters: {}', 'people: {a: {roles: [boss]}}', 'roles: {x: {includes: [y]}}'];
  const sharedChannel = [
    'clusters:',
    '  a: {urls: [https://a], token: x, channels: [C1]}',
    '  b: {urls: [https://b], token: x, channels: [C1]}',
  ];
  // biome-ignore format: this is a table
  const mistakes: readonly (readonly [string, readonly string[], readonly string[]])[] = [
    ['an unknown key', [...cluster, 'redonly: true'], ['5:1: unknown key redonly, did you mean readonly?']],
    ['an unknown key deep inside', [...cluster, '    house:', '      ct:', '        memry: 5'], ['7:9: unknown key memry, did you mean memory?']],
    ['an unknown key like no other', [...cluster, 'frobnicate: 1'], ['5:1: unknown key frobnicate']],
    ['an unknown key of a person', ['clusters: {}', 'people:', '  a: {rolls: [admin]}'], ['3:7: unknown key rolls, did you mean roles?']],
    ['several mistakes at once', ['clusters: {}', 'readonly: maybe', 'log: loud'], ['2:1: readonly: must be true or false', '3:1: log: must be one of trace, debug, info, warn, error, silent']],
    ['an id that YAML takes for a number', ['clusters: {}', 'people: {a: {discord: 123456789012345678}}'], ['2:14: people.a.discord: must be text; put it in quotes']],
    ['an address without TLS', ['clusters:', '  a:', '    urls: [https://a, http://b]', '    token: x'], ['3:23: clusters.a.urls.1: must be an address that begins with https://']],
    ['a fingerprint that is none', [...cluster, '    fingerprints: [abc]'], [noFingerprint]],
    ['a time zone that is none', [...cluster, '    zone: Europe/Pariss'], ['5:5: clusters.home.zone: is not an IANA time zone such as Europe/Paris']],
    ['a cluster that cannot be typed', ['clusters: {Home Lab: {}}'], ['1:12: clusters.Home Lab: must be lower-case letters, digits and dashes']],
    ['a store that is neither', ['clusters: {}', 'store: {fil: x}'], ['2:1: store: must be file: with a path, or url: with a PostgreSQL URL']],
    ['a range turned round', [...cluster, '    house: {ct: {range: [200, 100]}}'], ['5:18: clusters.home.house.ct.range: must begin with the smaller number']],
    ['Slack in two ways at once', [...slack, '  signingSecret: x', 'clusters: {}'], ['1:1: slack: give appToken (Socket Mode), or signingSecret and listen (HTTP), not both']],
    ['Slack in no way', ['slack: {botToken: x}', 'clusters: {}'], ['1:1: slack: give appToken (Socket Mode), or signingSecret and listen (HTTP), not both']],
    ['an alert of a severity that there is none of', badAlerts, alertMistakes],
    ['numbers and lists that are too small', tooSmall, ['5:1: requestHours: must be 0.1 or more', '7:22: people.a.roles.0: must not be empty']],
    ['an address that is none', ['clusters: {}', 'github: {apiUrl: nope}'], ['2:10: github.apiUrl: must be an address such as https://example.org']],
    ['no clusters', ['readonly: true'], ['1:1: clusters: is missing']],
    ['nothing but a word', ['hello'], ['1:1: the file: must be a block of settings']],
    ['a variable that is not set', ['slack: {botToken: "${env:NOPE}", appToken: x}', 'clusters: {}'], ['1:19: the environment has no NOPE']],
    ['a secret file that is not there', ['clusters: {}', 'store:', '  url: ${file:nope}'], ['3:8: nope does not exist']],
    ['an unknown role', unknownRoles, ['2:14: people.a.roles: there is no role boss', '3:13: roles.x.includes: there is no role y']],
    ['one account of two people', ['clusters: {}', 'people: {a: {slack: U1}, b: {slack: U1}}'], ['2:30: people.b.slack: U1 already belongs to a']],
    ['a channel of two clusters', sharedChannel, ['3:36: clusters.b.channels: C1 is already bound to a']],
    ['clusters spread over bots on a file', ['spread: true', 'clusters: {}'], ['1:1: spread: it needs PostgreSQL, as store.url in the config']],
    ['tabs', ['clusters:', '\thome: 1'], ['2:1: Tabs are not allowed as indentation']],
    ['a key twice', ['clusters: {}', 'clusters: {}'], ['2:1: Map keys must be unique']],
    ['a second document', ['clusters: {}', '---', 'a: 1'], ['2:1: a second document begins here (---); the config must be one document']],
    ['an alias of nothing', ['clusters: *homes'], ['1:11: there is no anchor (&name) for this alias (*name)']],
  ];
  test.each(mistakes)('%s', (_name, lines, says) => {
    expect(wrong(...lines)).toEqual(says);
  });

  test.each([
    'postgres://u:marked-secret@db.example/x?sslmode=no-verify',
    'postgres://u:marked-secret@127.0.0.1/x?ssl=no-verify',
    'postgres://u:marked-secret@db.example/x',
    'postgres://u:marked-secret@db.example/x?sslmode=require&uselibpqcompat=true',
    'postgres://u:marked-secret@db.example/x?sslmode=verify-full&sslmode=disable',
    'postgres://u:marked-secret@localhost/x?host=db.example',
    'postgres://u:marked-secret@db.example:port/x',
    'postgres://u:marked-secret@%2Frun%2Fpostgresql/x?host=db.example',
    'postgres://u:marked-secret@%zz/x',
    'socket:db.example?password=marked-secret&sslmode=verify-full',
  ])('a PostgreSQL that somebody in between could play: %s', (url) => {
    expect(wrong('clusters: {}', `store: { url: '${url}' }`).join('\n')).toContain(
      'store.url: must end in ?sslmode=verify-full',
    );
  });

  test.each([
    'postgres://u:p@db.example/x?sslmode=verify-full&sslrootcert=/etc/ca.pem',
    'postgres://u:p@127.0.0.1:5432/x',
    'postgresql://u:p@[::1]/x',
    'postgres://u@/x?host=/run/postgresql',
    'postgres://u:p@db/x?host=/run/postgresql',
    'postgres://u:p@%2Fvar%2Frun%2Fpostgresql/x',
    'socket:/var/run/postgresql?db=x',
    'socket://u:p@/var/run/postgresql?db=x',
  ])('a PostgreSQL that is itself: %s', (url) => {
    expect(parse(text('clusters: {}', `store: { url: '${url}' }`)).store).toEqual({ url });
  });

  test('a PostgreSQL in the container beside this one is told how it can be on this machine', () => {
    expect(wrong('clusters: {}', "store: { url: 'postgres://u:marked-secret@db:5432/x' }").join()).toContain(
      'in another container of this machine: share the folder of its socket and end in ?host=/var/run/postgresql',
    );
  });

  test('keys and tokens go over plain HTTP only within this machine', () => {
    const far = 'http://github.example/api/v3';
    expect(wrong('clusters: {}', `github: { apiUrl: '${far}', webUrl: '${far}' }`)).toEqual([
      '2:11: github.apiUrl: must be https://, since keys and tokens go there',
      expect.stringContaining('github.webUrl: must be https://'),
    ]);
    expect(wrong(...slack, `  apiUrl: '${far}'`, 'clusters: {}').join()).toContain('slack.apiUrl: must be https://');
    const near = 'http://127.0.0.1:8080/api/v3';
    expect(parse(text('clusters: {}', `github: { apiUrl: '${near}' }`)).github.apiUrl).toBe(near);
  });

  test('aliases of aliases do not fill the memory', () => {
    const nine = (of: string) => `[${Array(9).fill(of).join(', ')}]`;
    const lines = ['a', 'b', 'c', 'd'].map(
      (name, n) => `${name}: &${name} ${nine(n === 0 ? 'x' : `*${'abcd'[n - 1]}`)}`,
    );
    expect(wrong(...lines)).toEqual([' too many aliases (*name)']);
  });

  test('a file that cannot be read is named, with what to do', () => {
    const failed = (() => {
      try {
        return readConfig(join(folder, 'nope.yaml'), env);
      } catch (error) {
        return error as Failed;
      }
    })();
    expect(failed).toBeInstanceOf(Failed);
    expect((failed as Failed).why).toContain('nope.yaml does not exist');
    expect(plainFailure((failed as Failed).failure).next).toContain('bascule demo');
  });
});

describe.skipIf(process.getuid === undefined)('what every account of the machine could change is not used', () => {
  const home = join(folder, 'home');
  const file = join(home, 'bascule.yaml');
  const house = ['    house: { scripts: { base: scripts/base.sh } }', '    ca: ca.pem', 'policy: { directory: rules }'];
  /** What is said of a config whose folder others may enter, after one `chmod`. */
  function refusedWith(path: string, mode: number, more = {}): string | undefined {
    rmSync(home, { recursive: true, force: true });
    for (const made of ['scripts', 'rules']) mkdirSync(join(home, made), { recursive: true });
    for (const made of ['scripts/base.sh', 'rules/site.cedar', 'rules/site.test.yaml', 'ca.pem'])
      writeFileSync(join(home, made), '#');
    writeFileSync(file, text(...cluster, ...house));
    chmodSync(join(home, path), mode);
    try {
      readConfig(file, { ...env, ...more });
    } catch (error) {
      return (error as Failed).why;
    }
    return undefined;
  }
  beforeAll(() => chmodSync(folder, 0o755));

  test.each([
    ['a script, which runs as root', 'scripts/base.sh'],
    ['a folder it could be exchanged in', 'scripts'],
    ['the policies', 'rules/site.cedar'],
    ['the folder of the policies', 'rules'],
    ['a certificate authority', 'ca.pem'],
  ])('%s', (_, path) => {
    expect(refusedWith(path, 0o755)).toBeUndefined();
    expect(refusedWith(path, 0o777)).toContain(`every account of this machine can write ${join(home, path)}`);
  });

  test('a folder where all may add files, but only change their own, is no place for policies', () => {
    expect(refusedWith('scripts', 0o1777)).toBeUndefined();
    expect(refusedWith('rules', 0o1777)).toContain(join(home, 'rules'));
  });

  test.each(['.', 'rules', 'scripts'])(
    'in a container nobody else is there, and volumes are open to all: %s',
    (path) => {
      expect(refusedWith(path, 0o777)).toContain(join(home, path));
      expect(refusedWith(path, 0o777, { container: 'docker' })).toBeUndefined();
    },
  );

  test('a file from outside stays one that others of that machine could change', () => {
    for (const path of ['bascule.yaml', 'rules/site.cedar'])
      expect(refusedWith(path, 0o666, { container: 'docker' })).toContain(join(home, path));
  });
});

describe('no secret is ever in a message', () => {
  const marked = 'marked-secret';
  // Where people put secrets by mistake, and where a broken file puts them.
  test.each([
    ['as a role', ['clusters: {}', 'people: {a: {roles: ["${env:SLACK}"]}}']],
    [
      'as an account of two people',
      ['clusters: {}', 'people: {a: {slack: "${env:SLACK}"}, b: {slack: "${env:SLACK}"}}'],
    ],
    ['as a channel of two clusters', [...cluster, '    channels: ["${env:SLACK}", "${env:SLACK}"]']],
    ['as a key', ['clusters: {}', '"${env:SLACK}": 1']],
    ['as an address', ['clusters: {a: {urls: ["${env:SLACK}"], token: x}}']],
    ['as a store', ['clusters: {}', 'store: "${env:SLACK}"']],
    ['as a log level', ['clusters: {}', 'log: ${env:SLACK}']],
    ['as an alias', ['slack: {botToken: *marked-secret}', 'clusters: {}']],
    ['behind a bracket too many', ['clusters: {}', `]${marked}`]],
    ['behind a block mark', [`slack: |${marked}`, '  x']],
    ['behind a quoted word', [`slack: "x" ${marked}`]],
    ['in a quote that is never closed', [`slack: {botToken: "${marked}`]],
    ['in a value that is of another type', [`slack: {botToken: {x: ${marked}}, appToken: x}`, 'clusters: {}']],
  ])('%s', (_name, lines) => {
    expect(wrong(...lines).join('\n')).not.toContain(marked);
  });

  test('wherever the file is broken', () => {
    const whole = text(...slack, ...cluster, 'people: {a: {slack: U1, roles: [admin]}}', `log: [${marked}]`);
    const breaks = fc.constantFrom(...'{}[]:,"\'|>*&!%@`\n\t -#?', '\n---\n', '<<: ', '  ');
    fc.assert(
      fc.property(fc.nat(whole.length), fc.nat(8), breaks, (place, cut, mark) => {
        const broken = whole.slice(0, place) + mark + whole.slice(place + cut);
        try {
          parse(broken);
        } catch (error) {
          expect(error).toBeInstanceOf(Failed);
          // A broken token is no longer the secret; a key made of one is named as any unknown key.
          expect((error as Failed).why).not.toContain(SECRET);
        }
      }),
      { numRuns: 1500 },
    );
  });
});

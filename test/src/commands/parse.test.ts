import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { discordCommands } from '../../../adapters/discord/commands.ts';
import { commands } from '../../../handlers/index.ts';
import { sharedOptions } from '../../../handlers/options/index.ts';
import { translateShellHabit } from '../../../handlers/shell-habits.ts';
import { visibleClusterOf } from '../../../src/access/visible-cluster.ts';
import {
  checkOptions,
  formatCommandLine,
  missingOptions,
  type ParsedCommand,
  parseCommandText,
  parseStructuredCommand,
} from '../../../src/commands/parse.ts';
import { makeRegistry } from '../../../src/commands/registry.ts';
import type { ClusterReader } from '../../../src/core/cluster/cluster.ts';
import { Failed, plainFailure } from '../../../src/core/failure.ts';
import { resolved } from '../../support/commands/resolve-line.ts';
import { failureNow } from '../../support/fakes/failures.ts';
import { anyText, registry, soundOrFailed } from './any-text.ts';

const ROOT = '/pve ';
const parse = (text: string): ParsedCommand => parseCommandText(text, registry, translateShellHabit, ROOT);
const read = (text: string) => {
  const { command, options } = parse(text);
  return [command.name, options];
};

describe('reading a command', () => {
  // biome-ignore format: this is a table
  const sentences: readonly (readonly [string, string, Readonly<Record<string, string>>])[] = [
    ['ct create hostname:robotoff node:ovh1', 'ct create', { hostname: 'robotoff', node: 'ovh1' }],
    ['CT Create Hostname:robotoff', 'ct create', { hostname: 'robotoff' }],
    ['/pve ct list', 'ct list', {}],
    ['ct create robotoff ovh1', 'ct create', { hostname: 'robotoff', node: 'ovh1' }],
    ['ct create robotoff hostname:other', 'ct create', { hostname: 'other', node: 'robotoff' }],
    ['node:ovh2 ct list', 'ct list', { node: 'ovh2' }],
    ['quorum', 'quorum', {}],
    ['quorum lab', 'quorum', { cluster: 'lab' }],
    ['ct list cluster:lab', 'ct list', { cluster: 'lab' }],
    ['ct show 103', 'ct show', { vmid: '103' }],
    ['pct list', 'ct list', {}],
    ['pct list cluster:lab', 'ct list', { cluster: 'lab' }],
    ['ct 103', 'ct show', { vmid: '103' }],
    ['', 'help', {}],
    ['   ', 'help', {}],
    ['help', 'help', {}],
    ['HELP', 'help', {}],
    ['?', 'help', {}],
    ['--help', 'help', {}],
    ['help ct create', 'help', { command: 'ct create' }],
    ['help "ct create"', 'help', { command: 'ct create' }],
    ['help command:"ct create"', 'help', { command: 'ct create' }],
    ['ct create --help', 'help', { command: 'ct create' }],
    ['ct create -h', 'help', { command: 'ct create' }],
    ['ct create hostname:a ?', 'help', { command: 'ct create' }],
    ['ct help', 'help', { command: 'ct' }],
  ];
  test.each(sentences)('"%s" is %s', (text, name, options) => {
    expect(read(text)).toEqual([name, options]);
  });

  const mistakes: readonly (readonly [string, string, string])[] = [
    ['ct crate hostname:a', 'ct has: create', 'try /pve ct list'],
    ['ctt list', 'There is no command ctt list', '/pve help lists'],
    ['quorom', 'There is no command quorom', '/pve help lists'],
    ['replication frobnicate', 'replication has: abort, add, disable', 'try /pve replication list'],
    ['replication', 'replication needs a verb: abort, add, disable', 'try /pve replication list'],
    ['xyzzy', 'There is no command xyzzy', '/pve help lists'],
    ['ct create hostnam:robotoff', 'it has no option hostnam:', 'did you mean hostname:?'],
    ['ct create host_name:robotoff', 'it has no option host_name:', 'did you mean hostname:?'],
    ['ct create zzz:1', 'it has no option zzz:', 'its options are hostname: node:'],
    ['ct create host:x', 'it has no option host:', 'did you mean hostname:?'],
    ['ct create ame:blog', 'it has no option ame:', 'did you mean hostname:?'],
    ['whoami zzz:1', 'it has no option zzz:', 'no options: /pve whoami'],
    ['ct create a b c', '"c" is one word too many', 'leave it out, or see the options: /pve help ct create'],
    ['task show a b', '"b" is one word too many', 'leave it out'],
    ['file versions 103 /srv/Shared Docs', '"Docs" is one word too many', 'part of the path, quote that'],
    ['qm clone 100 101 --full 0', 'commands of its own', 'makes a full copy'],
    ['hostname:robotoff', 'No command was given', '/pve help lists'],
  ];
  test.each(mistakes)('"%s" is refused with a way on', (text, why, next) => {
    const failed = failureNow(() => parse(text));
    expect(failed.kind).toBe('bad-input');
    expect(`${failed.what}\n${failed.why}`).toContain(why);
    expect(failed.next).toContain(next);
  });

  test('on Discord the way on is written as people type it there', () => {
    expect(failureNow(() => parseCommandText('ct crate', registry, translateShellHabit, '/')).next).toBe(
      'try /ct list',
    );
  });

  test('names that every object has are no options and no commands', () => {
    for (const name of ['constructor', 'toString', 'hasOwnProperty', 'valueOf', '__proto__']) {
      expect(failureNow(() => parse(`ct create ${name}:x`)).kind).toBe('bad-input');
      expect(failureNow(() => parse(name)).kind).toBe('bad-input');
      expect(failureNow(() => parse(`ct ${name}`)).kind).toBe('bad-input');
      expect(failureNow(() => parseStructuredCommand(name, {}, registry, ROOT)).kind).toBe('bad-input');
      const own = JSON.parse(`{"hostname":"a","${name}":"x"}`) as Record<string, string>;
      expect(failureNow(() => parseStructuredCommand('ct create', own, registry, ROOT)).what).toBe(
        `ct create was not run: it has no option ${name}:`,
      );
    }
    expect(({} as Record<string, unknown>)['x']).toBeUndefined();
  });

  test('any text at all is read or refused in words, by the parser and by every option', () => {
    fc.assert(
      fc.property(fc.constantFrom('', ...registry.commands.keys()), anyText, (name, rest) => {
        soundOrFailed(() => {
          const parsed = parse(`${name} ${rest}`);
          missingOptions(parsed);
          checkOptions(parsed, ROOT);
        });
      }),
      { numRuns: 3000 },
    );
  });

  test('any options already taken apart are read or refused in words', () => {
    const names = fc.oneof(fc.constantFrom('hostname', 'node', 'vmid', 'confirm', 'schedule', 'job', 'id'), anyText);
    fc.assert(
      fc.property(
        fc.oneof(fc.constantFrom(...registry.commands.keys()), anyText),
        fc.dictionary(names, anyText, { maxKeys: 5 }),
        (name, options) => {
          soundOrFailed(() => checkOptions(parseStructuredCommand(name, options, registry, ROOT), ROOT));
        },
      ),
      { numRuns: 2000 },
    );
  });
});

describe('one command, however it arrives', () => {
  /** A command of the bot with some of its options filled with anything. */
  const filled = fc
    .constantFrom(...registry.commands.values())
    .chain((command) =>
      fc
        .subarray(Object.keys(command.options))
        .chain((names) =>
          fc
            .tuple(...names.map(() => anyText.filter((text) => text !== '')))
            .map((values) => [command.name, Object.fromEntries(names.map((name, n) => [name, values[n]!]))] as const),
        ),
    );

  test('options from a form and options from text are the same options', () => {
    fc.assert(
      fc.property(filled, ([name, options]) => {
        const text = formatCommandLine(name, options);
        // In the place of the guest, `pool:` selects guests.
        fc.pre(text.length <= 4000 && !(name === 'set' && 'pool' in options && !('vmid' in options)));
        const fromText = parse(text);
        const fromForm = parseStructuredCommand(name, options, registry, ROOT);
        expect(fromText.command).toBe(fromForm.command);
        expect({ ...fromText.options }).toEqual(fromForm.options);
      }),
      { numRuns: 1000 },
    );
  });

  test('a field left empty in a form is an option not given', () => {
    expect(parseStructuredCommand('ct create', { hostname: 'a', node: '' }, registry, ROOT).options).toEqual({
      hostname: 'a',
    });
  });

  test('every example of every command is read as that command, with nothing missing', () => {
    for (const command of registry.commands.values()) {
      expect(command.examples.length).toBeGreaterThan(0);
      for (const example of command.examples) {
        const parsed = parse(example);
        expect([example, parsed.command.name]).toEqual([example, command.name]);
        expect([example, missingOptions(parsed)]).toEqual([example, []]);
        expect(() => checkOptions(parsed, ROOT)).not.toThrow();
      }
    }
  });
});

describe('checking options', () => {
  test('everything that is wrong is named at once', () => {
    const { why, next, parameters } = failureNow(() => checkOptions(parse('ct create hostname:a/b cores:x'), ROOT));
    expect(Object.keys(parameters!)).toEqual(['hostname', 'cores']);
    expect(why).toContain('hostname: "/" cannot be in a hostname');
    expect(why).toContain('cores: "x" is not a number of cores');
    expect(next).toContain('/pve ct create');
  });

  test('what is missing is called missing and can be asked for by a form', () => {
    const parsed = parse('replication add');
    expect(missingOptions(parsed)).toEqual(['vmid', 'target']);
    const { parameters } = failureNow(() => checkOptions(parsed, ROOT));
    expect(parameters).toEqual({ vmid: 'is missing', target: 'is missing' });
  });

  test('what destroys is never answered with an example that could be pasted', () => {
    const { next } = failureNow(() => checkOptions(parse('ct destroy'), ROOT));
    expect(next).toEqual(expect.stringMatching(/^type \/pve ct destroy vmid:… \(vmid: /));
  });
});

test('task stop takes a UPID without id:', () => {
  const id = 'UPID:pve1:000012B9:0005A54D:6B369B94:qmshutdown:211:root@pam:';
  expect(parse(`task stop ${id} cluster:lab`).options).toEqual({ id, cluster: 'lab' });
});

test.each([
  ['ssh grant', 'expires', 'for'],
  ['ssh extend', 'expires', 'for'],
  ['ct create', 'expires', 'for'],
  ['rules except', 'expires', 'for'],
  ['restore', 'replace', 'overwrite'],
  ['disk add', 'size', 'disk'],
  ['snapshot create', 'description', 'notes'],
  ['file undo', 'run', 'id'],
])('%s still takes %s: for %s:, typed, stored and on Discord', (command, former, name) => {
  expect(parse(`${command} ${former}:1`).options).toEqual({ [name]: '1' });
  expect(parseStructuredCommand(command, { [former]: '1' }, registry, '').options).toEqual({ [name]: '1' });
  expect(() => parseStructuredCommand(command, { [former]: '1', [name]: '2' }, registry, '')).toThrow(/twice/);
  const registered = discordCommands(registry.menu.filter((entry) => entry.name === command));
  expect(JSON.stringify(registered)).toContain(`"name":"${former}"`);
});

test('every command with for: also takes until:', () => {
  expect(commands.filter(({ options }) => 'for' in options && !('until' in options))).toEqual([]);
});

test('a form asks for a duration that is needed, unless the end is given', () => {
  expect(missingOptions(parse('ceph noout'))).toEqual(['for']);
  expect(missingOptions(parse('ceph noout until:18:00'))).toEqual([]);
});

test('a list of tags does not swallow an option without its colon', () => {
  expect(() => parse('set wiki tags:a onboot no')).toThrow(/onboot/);
});

const demoRegistry = makeRegistry(commands, ['demo'], sharedOptions);
const guests = [
  { vmid: 102, name: 'off-query', type: 'lxc' },
  { vmid: 103, name: 'nutrition', type: 'lxc' },
  { vmid: 104, name: 'mongodb', type: 'lxc' },
  { vmid: 110, name: 'metabase', type: 'lxc' },
  { vmid: 115, name: 'matomo', type: 'lxc' },
  { vmid: 120, name: 'staging', type: 'lxc' },
  { vmid: 121, name: 'math', type: 'lxc' },
  { vmid: 200, name: 'docker-staging', type: 'qemu' },
  { vmid: 205, name: 'vm102', type: 'qemu' },
];
const reader = visibleClusterOf(
  { name: 'demo', guests: async () => guests, guestTemplates: async () => [] } as unknown as ClusterReader,
  () => true,
  () => true,
);

/** `ct show vmid=102`; `ct create memory=2048 asks hostname`; or what, why and next of a refusal, and what is offered. */
async function outcome(line: string): Promise<string> {
  try {
    const parsed = parseCommandText(line, demoRegistry, translateShellHabit, '/pve ');
    const missing = missingOptions(parsed);
    const complete = Object.fromEntries(missing.map((name) => [name, FILLED[name] ?? 'wiki']));
    const values = checkOptions({ ...parsed, options: { ...parsed.options, ...complete } }, '/pve ');
    const shown: string[] = [];
    for (const name of Object.keys(parsed.options)) {
      const value = values[name];
      const isGuest = ['vmid', 'job'].includes(name) && !/^\d+-\d+$/.test(String(value));
      shown.push(`${name}=${isGuest ? (await reader.findGuest(String(value))).vmid : textOf(value)}`);
    }
    const asks = missing.length > 0 ? [`asks ${missing.join(' ')}`] : [];
    return [parsed.command.name, ...shown.sort(), ...asks].join(' ');
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    const { what, why, next } = plainFailure(error.failure);
    return `REFUSED ${what}\n${why}\n${next}\n${resolved(line)}`;
  }
}

const FILLED: Readonly<Record<string, string>> = { vmid: '103' };
const textOf = (value: unknown): string => (typeof value === 'object' ? JSON.stringify(value) : String(value));

/** A text is the whole outcome; a list is what the refusal says. */
type Right = Readonly<Record<string, string | readonly string[]>>;

// biome-ignore format: these are tables
const right: Readonly<Record<string, Right>> = {
  'a text goes on to the next option, and no word of it names anything': {
    'snapshot create 102 notes:before upgrade': 'snapshot create notes=before upgrade vmid=102 asks snapshot',
    'snapshot create 104 reason:before upgrade': 'snapshot create reason=before upgrade vmid=104 asks snapshot',
    'snapshot create 110 notes:pre v2': 'snapshot create notes=pre v2 vmid=110 asks snapshot',
    'person add @nina reason:replaces oscar': 'person add person=@nina reason=replaces oscar asks github',
    'person add @nina github:nina reason:new colleague': 'person add github=nina person=@nina reason=new colleague',
    'person add @vera reason:assists nina': 'person add person=@vera reason=assists nina asks github',
    'ssh revoke @oscar reason:finished staging': 'ssh revoke person=@oscar reason=finished staging',
    'ssh revoke @oscar reason:laptop stolen': 'ssh revoke person=@oscar reason=laptop stolen',
    'ct stop reason:blocks wiki': 'ct stop reason=blocks wiki asks vmid',
    'ct stop 102 reason:see ticket: 42': 'ct stop reason=see ticket: 42 vmid=102',
    'ct stop 102 reason:it does not answer, help ?': 'ct stop reason=it does not answer, help ? vmid=102',
    "ct stop reason:it's broken vmid:102": "ct stop reason=it's broken vmid=102",
    'ct stop reason:"blocks backups" 102': 'ct stop reason=blocks backups vmid=102',
    'pct stop 102 reason:broken disk': 'ct stop reason=broken disk vmid=102',
    'readonly on broken disk on ovh2': 'readonly on reason=broken disk on ovh2',
    'readonly on reason:broken disk': 'readonly on reason=broken disk',
    'readonly on broken disk for:2h': 'readonly on for=7200 reason=broken disk',
  },
  'a value takes the words that can be read with it, and any other is asked about': {
    'ct create node:ovh1 memory:2048 MB start:no': 'ct create memory=2048 node=ovh1 start=false asks hostname',
    'ct create node:ovh2 disk:20 GB start:no': 'ct create disk=20 node=ovh2 start=false asks hostname',
    'ct create node:ovh1 tags:web shop start:no': 'ct create node=ovh1 start=false tags=["web","shop"] asks hostname',
    'ct create node:ovh1 memory:2048 megs_of_it': ['"megs_of_it" is one word too many', 'hostname:'],
    'ct create node:ovh1 storage:fast disk': ['"disk" is one word too many'],
    'person add @nina nina Kowalski': ['"Kowalski" is one word too many', 'name:'],
    'audit show since:2026-12-01 14:00': 'audit show since=2026-12-01 14:00',
    'audit show action:ct create': 'audit show action=ct.create',
    'can ct create': 'can action=ct create',
    'can ssh grant': 'can action=ssh grant',
    'can ct stop 104': 'can action=ct stop vmid=104',
    'file show 103 /srv/My Documents/plan.txt': 'file show path={"path":"/srv/My Documents/plan.txt"} vmid=103',
    'file show 103 /srv/Shared Docs': ['"Docs" is one word too many', 'needs quotes'],
    'file show 103 /etc/hosts before-upgrade': 'file show from=before-upgrade path={"path":"/etc/hosts"} vmid=103',
    'snapshot create 102 before upgrade': ['"upgrade" is one word too many', 'snapshot:before-upgrade', 'notes:'],
    'snapshot create CT 102 before upgrade': ['"upgrade" is one word too many', 'snapshot:before-upgrade'],
    'snapshot delete 102 off-query before-upgrade': 'snapshot delete snapshot=before-upgrade vmid=102',
    'ct rename 102 web shop': ['"shop" is one word too many', 'hostname:web-shop'],
    'backup run 102 storage:backups now': ['"now" is one word too many'],
    'readonly on for:2 hours': 'readonly on for=7200 asks reason',
    'ct shutdown 102 timeout:300': 'ct shutdown timeout=300 vmid=102',
    'ct shutdown 102 timeout:2 min': 'ct shutdown timeout=120 vmid=102',
  },
  'the remedy names the guest that was typed, or none': {
    'pct snapshot 102 pre-upgrade --description "before upgrade"': ['snapshot create vmid:102 snapshot:pre-upgrade'],
    'pct rollback 102 pre-upgrade --force': ['snapshot rollback vmid:102 snapshot:pre-upgrade'],
    'vzdump 102 --storage backups --mode snapshot': 'backup run storage=backups vmid=102',
    'vzdump 102 --storage backups --mode stop': ['backup run vmid:102 storage:backups'],
    'pct stop 102 && pct start 102': ['Not run', 'help ct'],
    'ct stop 102 timeout:soon': ['it has no option timeout:'],
    'ct shutdown 102 timeout:soon': ['"soon" is not a duration', 'ct shutdown vmid:102 timeout:90s'],
    'ct stop 1/2': ['neither a vmid nor', 'ct stop vmid:…'],
    'reboot 102': 'ct reboot vmid=102',
    'poweroff 102': ['shutdown vmid:102'],
    'pvesr run --id 103-0 --verbose': 'replication run job=103-0',
    'pvesr schedule-now 103-0': 'replication run job=103-0',
  },
  'a guest may be written as on cards and pages': {
    'ct stop 102.': 'ct stop vmid=102',
    'ct show CT102': 'ct show vmid=102',
    'ct show CT 102': 'ct show vmid=102',
    'ct show #102': 'ct show vmid=102',
    'ct show 102.': 'ct show vmid=102',
    'ct show 102 off-query': 'ct show vmid=102',
    'ct show CT 102 off-query': 'ct show vmid=102',
    'ct show vmid: 102': 'ct show vmid=102',
    'ct show vmid=102': 'ct show vmid=102',
    'ct show --vmid 102': 'ct show vmid=102',
    'ct show vmid : 102': 'ct show vmid=102',
    'ct show Off-Query': 'ct show vmid=102',
    'ct show `102`': 'ct show vmid=102',
    'ct show “102”': 'ct show vmid=102',
    'ct 102': 'ct show vmid=102',
    'vm show vm102': 'vm show vmid=205',
    'ct stop 102 staging': ['102 is called off-query, not staging'],
    'snapshot create CT 102 before-upgrade': 'snapshot create snapshot=before-upgrade vmid=102',
    'replication run nutrition': 'replication run job=103',
    'ct stop 115,120': ['one at a time'],
    'ct start 115 and 120': ['start vmid:115,120'],
    'ssh grant @oscar 103 for 2 hours': ['"2" is one word too many', 'for:'],
    'ct start 115 120': ['start vmid:115,120'],
    'ct stop 115, 120': ['stop vmid:115 | stop vmid:120'],
    'ct show ct:102': 'ct show vmid=102',
    'vm show vm:200': 'vm show vmid=200',
    'ssh grant oscar to 103': 'ssh grant person=oscar vmid=103',
    'ssh revoke @oscar from 103': 'ssh revoke person=@oscar vmid=103',
    'replication add 110 to ovh1': 'replication add target=ovh1 vmid=110',
    'replication add 110 ovh1 schedule:twice a day': ['schedule cannot be read', '"twice" is neither weekdays'],
    'ct create wiki on ovh2': 'ct create hostname=wiki node=ovh2',
    'ct stop --force 102': ['it has no option force:'],
    'ct stop 102 on ovh2': ['"ovh2" is one word too many'],
    'ssh grant @oscar @nina 103': ['"@nina" is one word too many'],
    'file show nutrition:/etc/hosts': 'file show path={"path":"/etc/hosts"} vmid=103',
    'file show math:/etc/hosts': 'file show path={"path":"/etc/hosts"} vmid=121',
    'file show 103 /etc/hosts prom:before-upgrade': 'file show from=prom:before-upgrade path={"path":"/etc/hosts"} vmid=103',
    'file show 103 pth:/etc/hosts': ['did you mean path:?'],
    'file show vmd:103 /etc/hosts': ['did you mean vmid:?'],
    'file restore 103 /etc/hosts overwite:yes': ['did you mean overwrite:?'],
    'file show 103 /etc/hosts ovh2:before-upgrade': 'file show from=ovh2:before-upgrade path={"path":"/etc/hosts"} vmid=103',
  },
  'durations and sizes have the units that people use': {
    'ssh grant @oscar 103 for:"2 hours"': 'ssh grant for=7200 person=@oscar vmid=103',
    'ssh grant @oscar 103 for:8hours': 'ssh grant for=28800 person=@oscar vmid=103',
    'ssh grant @oscar 103 for:2h30': 'ssh grant for=9000 person=@oscar vmid=103',
    'ssh grant @oscar 103 for:1.5h': 'ssh grant for=5400 person=@oscar vmid=103',
    'ssh grant @oscar 103 for:2h 30m': 'ssh grant for=9000 person=@oscar vmid=103',
    'ssh grant @oscar 103 for:90m': 'ssh grant for=5400 person=@oscar vmid=103',
    'ssh grant @oscar 103 for:"2h 30m"': 'ssh grant for=9000 person=@oscar vmid=103',
    'ct create s1 disk:0.5T start:no': 'ct create disk=512 hostname=s1 start=false',
    'ct create s1 disk:8192M': 'ct create disk=8 hostname=s1',
    'ct create s1 memory:1.5G start:no': 'ct create hostname=s1 memory=1536 start=false',
    'ct create s1 memory:4 GB': 'ct create hostname=s1 memory=4096',
    'ct create s1 disk:8,5G start:no': ['"8,5G" has a comma'],
    'ct create s1 disk:8.5G': ['"8.5G" is not a whole number of GiB'],
    'ct create t1 disk:8G memory:4G start:no': 'ct create disk=8 hostname=t1 memory=4096 start=false',
    'ct create t1 disk:8GiB memory:2g': 'ct create disk=8 hostname=t1 memory=2048',
  },
  'times are read as lists print them and people say them, and a day that does not exist is refused': {
    'readonly on reason:maintenance until:"2027-02-30 18:00"': ['there is no such day'],
    'readonly on reason:maintenance until:"2027-06-31 18:00"': ['there is no such day'],
    'readonly on reason:x until:"tomorrow 8:00"': 'readonly on reason=x until=tomorrow 8:00',
    'readonly on reason:x until:tomorrow at 8': ['"tomorrow at 8" names no time of day: write 8:00'],
    'readonly on until:8 tomorrow reason:x': ['until: "8 tomorrow" is not a time'],
    'readonly on reason:x until:Dec 24, 2030 18:00': 'readonly on reason=x until=Dec 24, 2030 18:00',
    'readonly on reason:x until:2030/12/24 18:00': 'readonly on reason=x until=2030/12/24 18:00',
    'readonly on reason:x until:8pm': 'readonly on reason=x until=8pm',
    'audit show since:yesterday': 'audit show since=yesterday',
    'audit show since:18.12.2026': 'audit show since=18.12.2026',
    'audit show since:30m': 'audit show since=30m',
    'audit show since:31.02.2026': ['there is no such day'],
    'file show 103 /etc/hosts from:yesterday 14:00': 'file show from=yesterday 14:00 path={"path":"/etc/hosts"} vmid=103',
    'file show 103 /etc/hosts from:older 1': 'file show from=older 1 path={"path":"/etc/hosts"} vmid=103',
    'file restore 103 /etc/hosts older 2 overwrite:yes': 'file restore from=older 2 overwrite=true path={"path":"/etc/hosts"} vmid=103',
    'file show 103 /etc/hosts 2 days ago': 'file show from=2 days ago path={"path":"/etc/hosts"} vmid=103',
    'file versions 103 /etc/hosts before:2026-12-18 14:00': 'file versions before=2026-12-18 14:00 path={"path":"/etc/hosts"} vmid=103',
  },
  'schedules are read as people say them': {
    'replication add 110 ovh1 schedule:"every 15 min"': 'replication add schedule=*/15 target=ovh1 vmid=110',
    'replication add 110 ovh1 schedule:"*/5 * * * *"': 'replication add schedule=*/5 target=ovh1 vmid=110',
    'replication add 110 ovh1 schedule:"0 3 * * 1"': ['is a line of cron'],
    'replication add 110 ovh1 schedule:Daily': 'replication add schedule=daily target=ovh1 vmid=110',
    'replication add 110 ovh1 schedule:"Mon-Fri 02:00"': 'replication add schedule=mon..fri 02:00 target=ovh1 vmid=110',
    'replication add 110 ovh1 schedule:mon..fri 02:00': 'replication add schedule=mon..fri 02:00 target=ovh1 vmid=110',
    'replication add 110 ovh1 schedule:15min': 'replication add schedule=*/15 target=ovh1 vmid=110',
    'replication add 110 ovh1 schedule:at 10pm': 'replication add schedule=22:00 target=ovh1 vmid=110',
    'replication add 110 ovh1 schedule:weekdays at 3:00': 'replication add schedule=mon..fri 3:00 target=ovh1 vmid=110',
    'replication add 110 ovh1 schedule:45': ['every 45 minutes or minute 45'],
    'replication add 115 ovh1 schedule:22': ['22:00 for the hour'],
  },
  'phones and other languages have their own quotes and dashes': {
    'ct show off–query': 'ct show vmid=102',
    'ct create hostname:web–02 start:no': 'ct create hostname=web-02 start=false',
    'pvesr create-local-job 102-0 ovh3 —schedule */15': 'replication add schedule=*/15 target=ovh3 vmid=102',
    'snapshot create 102 r1 notes:„przed zmianą dysku”': 'snapshot create notes=przed zmianą dysku snapshot=r1 vmid=102',
    'snapshot create 102 r3 notes:‚vor dem Umzug‘': 'snapshot create notes=vor dem Umzug snapshot=r3 vmid=102',
    'snapshot create 102 r4 notes:« avant la mise à jour »': 'snapshot create notes=avant la mise à jour snapshot=r4 vmid=102',
    'snapshot create 102 r5 notes:"before v2”': 'snapshot create notes=before v2 snapshot=r5 vmid=102',
    'snapshot create 104 w1 notes:"see D:\\backup\\temp"': 'snapshot create notes=see D:\\backup\\temp snapshot=w1 vmid=104',
    'snapshot create 104 w2 notes:"\\\\nas\\backup"': 'snapshot create notes=\\\\nas\\backup snapshot=w2 vmid=104',
  },
  'what stood around a pasted command is left out': {
    'root@ovh1:~# pct list': 'ct list',
    '[root@ovh1 ~]# pct list': 'ct list',
    '$ pct list': 'ct list',
    '`ct show 102`': 'ct show vmid=102',
    '@bascule ct show 102': 'ct show vmid=102',
    'hey @bascule quorum': 'quorum',
    '/PVE ct show 102': 'ct show vmid=102',
    'sudo pct start 115': 'ct start vmid=115',
    'qm status 200': 'vm show vmid=200',
  },
  'names that are nearly right are found, or the right ones are named': {
    'ct list tag:web,data': 'ct list tag=web,data',
    'alert silence kind:backup for:4h': ['backup-failed', 'backup-too-old'],
    'ct create u1 template:Debian-12 start:no': 'ct create hostname=u1 start=false template=Debian-12',
    'ct create u1 template:"debian 12"': 'ct create hostname=u1 template=debian-12',
    'person add @vera github:https://github.com/nina/': 'person add github=nina person=@vera',
    'person add @vera github:https://github.com/nina.keys': 'person add github=nina person=@vera',
    'person add @vera https://github.com/nina': 'person add github=nina person=@vera',
    'person add @vera github:@nina': 'person add github=nina person=@vera',
    'ct create My_Server start:no': ['"_" cannot be in a hostname'],
    'ct create web01.example.org start:no': ['"." cannot be in a hostname'],
  },
};

describe.each(Object.entries(right))('%s', (_kind, lines) => {
  test.each(Object.entries(lines))('%s', async (line, wanted) => {
    const got = await outcome(line);
    if (typeof wanted === 'string') return expect(got).toBe(wanted);
    expect(got).toMatch(/^REFUSED /);
    for (const part of wanted) expect(got).toContain(part);
    for (const { vmid } of guests) if (!line.includes(String(vmid))) expect(got).not.toContain(`:${vmid}`);
  });
});

/** Lines from reports of other projects. */
const table = join(import.meta.dirname, '../../fixtures/cases/input/README.md');

test('every line of the table of reported lines is judged here', () => {
  const judged = Object.assign({}, ...Object.values(right)) as Right;
  const rows = (/## Lines\n([\s\S]*?)\n## /.exec(readFileSync(table, 'utf8'))?.[1] ?? '').split('\n');
  const lines = rows.flatMap((row) => {
    const [, who = '', cell = ''] = row.split(' | ').flatMap((one, n) => (n === 0 ? ['', one] : [one]));
    return /^\| (?:alice|oscar)/.test(who) ? wholeLines([...cell.matchAll(/`([^`]+)`/g)].map(([, line]) => line!)) : [];
  });
  expect(lines.length).toBeGreaterThan(70);
  expect(lines.filter((line) => judged[line] === undefined)).toEqual([]);
});

/** `disk:8192M` behind a whole line is that line with this option instead. */
function wholeLines(cells: readonly string[]): readonly string[] {
  const [first = ''] = cells;
  return cells.map((cell) => {
    if (cell.startsWith('…')) return `${first.slice(0, first.lastIndexOf('/nina'))}${cell.slice(1)}`;
    const [option] = /^[a-z]+:/.exec(cell) ?? [];
    return option === undefined ? cell : `${first.slice(0, first.indexOf(` ${option}`))} ${cell}`;
  });
}

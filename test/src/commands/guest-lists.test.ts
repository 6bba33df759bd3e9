import { expect, test } from 'vitest';
import { commands } from '../../../handlers/index.ts';
import { sharedOptions } from '../../../handlers/options/index.ts';
import { takesSeveralGuests } from '../../../src/commands/guest-lists.ts';
import { checkOptions, parseCommandText } from '../../../src/commands/parse.ts';
import { makeRegistry } from '../../../src/commands/registry.ts';

const registry = makeRegistry(commands, ['off'], sharedOptions);
const parse = (line: string) => parseCommandText(line, registry, () => undefined, '/pve ');
const read = (line: string) => checkOptions(parse(line), '/pve ');

test.each([
  ...['a,b', 'a, b', 'a ,b', 'a , b', 'a,b,', 'a,,b', '"a, b"', '"a","b"', '“a”, “b”', '`a,b`', 'a,\nb'],
  ...['vmid:a,b', 'vmid:a, b', 'vmid: a, b', 'vmid:"a b"', 'vmid:"a and b"', '--vmid a, b', 'a, b timeout:2m'],
])('reboot %j names two guests', (typed) => {
  expect(read(`reboot ${typed}`)['vmid']).toEqual(['a', 'b']);
});

test.each([
  ['reboot a,', { vmid: 'a' }],
  ['reboot CT 101, VM 200', { vmid: ['101', '200'] }],
  ['reboot Tag:DB', { vmid: ['Tag:DB'] }],
  ['reboot tag: db', { vmid: ['tag: db'] }],
  ['reboot tag:"db"', { vmid: ['tag:db'] }],
  ['reboot vmid:tag:db', { vmid: ['tag:db'] }],
  ['reboot a, tag:db, pool:x/y', { vmid: ['a', 'tag:db', 'pool:x/y'] }],
  ['reboot a reason:see tag:db, b', { vmid: 'a', reason: 'see tag:db, b' }],
  ['resize cores:2 tag:db', { vmid: ['tag:db'], cores: 2 }],
  ['migrate a, b to ovh2', { vmid: ['a', 'b'], target: 'ovh2' }],
  ['snapshot create tag:db before', { vmid: ['tag:db'], snapshot: 'before' }],
  ['snapshot create a, b, before', { vmid: ['a', 'b'], snapshot: 'before' }],
  ['snapshot create 103, before', { vmid: '103', snapshot: 'before' }],
  ['backup cover 110, nightly', { vmid: ['110'], job: 'nightly' }],
  ['backup cover tag:db nightly', { vmid: ['tag:db'], job: 'nightly' }],
  ['ssh grant @alice to pool:staging', { vmid: ['pool:staging'] }],
  ['ssh grant @alice on a, b', { vmid: ['a', 'b'] }],
  ['ssh revoke @alice tag:db', { vmid: ['tag:db'] }],
  ['ssh revoke @alice', { vmid: undefined }],
  ['set 101 pool:x', { vmid: '101', pool: 'x' }],
  ['set pool:x onboot:yes 101', { vmid: '101', pool: 'x' }],
  ['set pool:x vmid:101 onboot:yes', { vmid: '101', pool: 'x' }],
  ['set tag:db pool:x', { vmid: ['tag:db'], pool: 'x' }],
  ['set pool:x onboot:yes', { vmid: ['pool:x'], pool: undefined }],
  ['node return ovh2 except:102, 103', { node: 'ovh2', except: ['102', '103'] }],
  ['node return ovh2 except:"102 103"', { except: ['102', '103'] }],
  ['node return except:CT 102 , VM 103 ovh2', { node: 'ovh2', except: ['102', '103'] }],
  ['node return except:102 ovh2', { node: 'ovh2', except: ['102'] }],
  ['node return ovh2 except:"102 erp"', { except: ['102 erp'] }],
  ['backup cover vmid:110, nightly', { vmid: ['110'], job: 'nightly' }],
  ['set pool:x pool:y', { vmid: ['pool:x'], pool: 'y' }],
])('%s is read as %j', (line, values) => {
  expect(read(line)).toMatchObject(values);
});

test.each([
  ['set pool:x', 'vmid is missing'],
  ['set 101 tag:x', 'no option tag:'],
  ['reboot tag:', 'names no tag or pool'],
  ['ssh revoke @alice tag:', 'names no tag or pool'],
  ['ssh revoke @alice ,', 'neither a vmid'],
  ['reboot a,7', '"7" is not a vmid'],
  ['reboot "a? b!c"', '"a? b!c" is neither'],
  ['destroy 101,102', 'can destroy data'],
  ['destroy tag:old', 'can destroy data'],
  ['snapshot rollback pool:x before', 'can destroy data'],
  ['rename 101,102 web', 'one at a time'],
  ['stop tag:db', 'one at a time'],
])('%s is refused: %s', (line, why) => {
  expect(() => read(line)).toThrow(why);
});

test('only these commands take several guests', () => {
  const verbs = ['start', 'shutdown', 'reboot', 'migrate', 'resize', 'recover', 'restore'].flatMap((verb) => [
    `ct ${verb}`,
    `vm ${verb}`,
  ]);
  const others = [
    'set',
    'snapshot create',
    'snapshot delete',
    'snapshot extend',
    'backup run',
    'replication add',
    'ssh grant',
    'ssh revoke',
  ];
  expect(
    commands
      .filter(takesSeveralGuests)
      .map(({ name }) => name)
      .sort(),
  ).toEqual([...verbs, ...others].sort());
});

test('a destructive command cannot opt in', () => {
  const destroy = { ...registry.commands.get('ct destroy')!, severalGuests: true };
  expect(() => makeRegistry([destroy], ['off'], sharedOptions)).toThrow('may not take several guests');
});

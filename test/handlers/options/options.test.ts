import { expect, test } from 'vitest';
import { commandNamed, parse } from '../../support/commands/call-command.ts';

const message = (command: string, options: Record<string, string>): string => {
  try {
    parse(commandNamed(command), options);
  } catch (error) {
    return (error as Error).message;
  }
  return 'accepted';
};

const wrong: readonly (readonly [string, Record<string, string>, RegExp])[] = [
  ['ct create', {}, /^hostname is missing, for example hostname:robotoff$/],
  ['ct create', { hostname: 'a/b' }, /"\/" cannot be in a hostname/],
  ['ct create', { hostname: 'a.b' }, /"\." cannot be in a hostname/],
  ['ct create', { hostname: '-a' }, /must begin and end/],
  ['ct create', { hostname: '112' }, /mistaken for a vmid/],
  ['ct create', { hostname: 'x'.repeat(64) }, /64 characters, 63 are allowed/],
  ['ct create', { hostname: 'a\u202eb' }, /"\\u\{202E\}" cannot be/],
  ['ct create', { hostname: 'a', vmid: '99' }, /must be 100 to/],
  ['ct create', { hostname: 'a', vmid: '1e3' }, /not a vmid/],
  ['ct create', { hostname: 'a', memory: 'lots' }, /"lots" is not a size in MiB/],
  ['ct create', { hostname: 'a', disk: '0' }, /must be 1 to/],
  ['ct create', { hostname: 'a', start: 'maybe' }, /start is yes or no/],
  ['ct create', { hostname: 'a', tags: 'ok,not ok!' }, /"ok!" cannot be a tag/],
  ['ct create', { hostname: 'a', template: '../etc' }, /not the name of a template/],
  ['ct create', { hostname: 'a', node: 'ovh1;rm' }, /not the name of a node/],
  ['ct show', { vmid: '7' }, /from 100 to/],
  ['ct show', { vmid: 'a b' }, /names several guests: name one at a time/],
  ['ct show', { vmid: 'a/b' }, /neither a vmid nor/],
  ['ct shutdown', { vmid: '103', timeout: '5 ages' }, /not a duration/],
  ['ct shutdown', { vmid: '103', timeout: '1h' }, /longer than 15 min/],
  ['replication add', { vmid: '103', target: 'ovh3', schedule: 'mon..fri 22' }, /write mon\.\.fri 22:00/],
  ['replication disable', { job: '103/0' }, /not a replication job/],
  ['approval show', { id: '../x' }, /not a request id/],
  ['ct list', { tag: ' ' }, /tag is empty/],
  ['alert silence', { kind: 'backup-faild' }, /not a kind of alert; the nearest is backup-failed/],
  ['snapshot create', { vmid: '103', snapshot: 'current' }, /a name that Proxmox uses itself/],
  ['snapshot create', { vmid: '103', snapshot: 'VZDUMP' }, /a name that Proxmox uses itself/],
  ['snapshot create', { vmid: '103', snapshot: 'x' }, /not a snapshot's name: a letter, then at least one/],
  ['snapshot create', { vmid: '103', snapshot: '1st' }, /not a snapshot's name/],
  ['snapshot create', { vmid: '103', snapshot: 'a b' }, /not a snapshot's name/],
  ['snapshot create', { vmid: '103', snapshot: '../x' }, /not a snapshot's name/],
  ['snapshot create', { vmid: '103', snapshot: '__replicate_103-0_1__' }, /not a snapshot's name/],
  ['snapshot create', { vmid: '103', snapshot: 'é-1' }, /not a snapshot's name/],
  ['snapshot create', { vmid: '103', snapshot: 'x'.repeat(41) }, /41 characters, 40 are allowed/],
  ['snapshot create', { vmid: '103', snapshot: 'autohourly261114020001' }, /looks like a name of proxmox-autosnap/],
  ['snapshot create', { vmid: '103', snapshot: 'v3', notes: 'bascule:r-0' }, /the mark of what the bot created/],
  ['snapshot rollback', { vmid: '103', snapshot: 'v3', start: 'maybe' }, /start is yes or no/],
];
for (const [command, options, expected] of wrong) {
  test(`${command} ${JSON.stringify(options).slice(0, 60)} is answered with ${expected}`, () => {
    expect(message(command, options)).toMatch(expected);
  });
}

test('units are read as people write them', () => {
  const read = (options: Record<string, string>) => parse(commandNamed('ct create'), { hostname: 'A', ...options });
  expect(read({ memory: '2G', disk: '1T', cores: '4', start: 'off' })).toMatchObject({
    hostname: 'a',
    memory: 2048,
    disk: 1024,
    cores: 4,
    start: false,
  });
  expect(read({ tags: 'Web; web team-a' })).toMatchObject({ tags: ['web', 'team-a'] });
  expect(parse(commandNamed('ct reboot'), { vmid: '103', timeout: '1m30s' })).toMatchObject({ timeout: 90 });
});
